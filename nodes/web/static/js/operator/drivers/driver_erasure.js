// The part of a driver's page that exports and erases their data, and shows how far each server is.

import { call, get } from "../../core/api.js";
import { confirm } from "../../core/dialog.js";
import { actionButton, h, setChildren, softText } from "../../core/dom.js";
import { exportButton } from "../../core/driver_export.js";
import { date } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { identity } from "../../core/identity.js";
import { dataTable, poll, section, tableColumn, tag } from "../../core/page_parts.js";
import { toast } from "../../core/toast.js";
import { explainForDrivers } from "./driver_name.js";

const POLL_MS = 3_000;

function stateOf({ state, waits_for }) {
  if (state === "done") return tag(t("erase.is_done"), "good");
  if (state === "waiting" && waits_for.join() === "stations") return tag(t("erase.nearly"), "warn");
  return state === "not-asked" ? tag(t("erase.not_asked")) : tag(t("erase.to_come"), "warn");
}

function detailsOf({ state, waits_for, stations, done_ms }) {
  const values = { stations: stations.join(", "), date: date(done_ms ?? 0) };
  return (state === "waiting" ? waits_for : [state]).map((word) => t(`erase.${word}`, values)).join(" ");
}

/** Return what to say of a name's erasure, or null. `isKnown`: a server has such a driver, who may be a new one. */
export function erasureText(nodes, isKnown) {
  const isAtWork = nodes.some(
    ({ state, waits_for }) => ["working", "waiting"].includes(state) && waits_for.join() !== "stations",
  );
  if (nodes.every(({ asked_ms }) => asked_ms === null) || (isKnown && !isAtWork)) return null;
  return t(nodes.every(({ state }) => ["done", "not-asked"].includes(state)) ? "erase.finished" : "erase.begun");
}

/** Fill `root`. `onChange(nodes)` gets each new state of the erasure; `onAsked()` follows the button's. Returns a function that ends the polling. */
export function dataSection(root, name, onChange, onAsked) {
  let shown = null;
  const table = dataTable({
    label: t("erase.progress"),
    columns: [
      tableColumn("erase.server", ({ node }) => node),
      tableColumn("erase.state", stateOf),
      tableColumn("erase.details", detailsOf, { wide: true }),
    ],
    key: ({ node }) => node,
  });
  const progress = h("div", { hidden: true }, table.element);

  async function show({ nodes }) {
    progress.hidden = nodes.every(({ asked_ms }) => asked_ms === null);
    table.show(nodes);
    if (JSON.stringify(nodes) === JSON.stringify(shown)) return;
    shown = nodes;
    await onChange(nodes);
  }

  async function erase() {
    const question =
      identity.nodes === null
        ? t("erase.ask", { name })
        : t("erase.ask_some", { name, nodes: identity.nodes.join(", ") });
    const what = h(
      "ul",
      { class: "stack" },
      ["access", "bills", "remains"].map((each) => h("li", {}, t(`erase.what_${each}`))),
    );
    if (!(await confirm(question, t("erase.erase"), t("cancel"), what, "danger"))) return;
    try {
      await show((await call("POST", "/v1/erasures", { body: { driver_id: name } })).data);
      onAsked();
    } catch (error) {
      toast(explainForDrivers(error), "bad");
    }
  }

  const actions = [
    exportButton(() => name, t("erase.export")),
    actionButton(t("erase.erase"), erase, { class: "danger" }),
  ];
  setChildren(root, section(t("erase.title"), { actions }, softText(t("erase.help")), progress));
  return poll(() => get("/v1/erasures", { driver_id: name }).then(show, () => show({ nodes: shown ?? [] })), POLL_MS); // the page's own note says what fails
}
