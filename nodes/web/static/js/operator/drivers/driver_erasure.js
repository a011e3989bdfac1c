// The part of a driver's page that exports and erases their data, and shows how far each server is.

import { h } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { call } from "../../core/api.js";
import { date } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { identity } from "../../core/identity.js";
import { refreshResponses, refreshSoon } from "../../core/responses.js";
import { toast } from "../../core/toast.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { confirm } from "../../core/ui/dialog.js";
import { exportButton } from "../../core/ui/download.js";
import { actionButton, softText } from "../../core/ui/elements.js";
import { useGet } from "../../core/ui/hooks.js";
import { Section, tag } from "../../core/ui/page_parts.js";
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

const isAsked = (nodes) => nodes.some(({ asked_ms }) => asked_ms !== null);

/** Return what to say of a name's erasure, or null. `isKnown`: a server has such a driver, who may be a new one. */
export function erasureText(nodes, isKnown) {
  const isAtWork = nodes.some(
    ({ state, waits_for }) => ["working", "waiting"].includes(state) && waits_for.join() !== "stations",
  );
  if (!isAsked(nodes) || (isKnown && !isAtWork)) return null;
  return t(nodes.every(({ state }) => ["done", "not-asked"].includes(state)) ? "erase.finished" : "erase.begun");
}

/** Return the state of a name's erasure at each server; null until that is read or has failed. */
export function useErasure(name) {
  const { data, state } = useGet("/v1/erasures", { driver_id: name }, POLL_MS); // the page's own note says what fails
  const nodes = data?.nodes ?? [];
  useLayoutEffect(() => {
    if (isAsked(nodes)) refreshSoon(); // each step removes cards, devices or the address
  }, [JSON.stringify(nodes)]);
  return state === "loading" ? null : nodes;
}

/** The section. `erasure` is that of `useErasure`; `onAsked()` is called when the operator has asked for one. */
export function DriverData({ name, erasure, onAsked }) {
  async function erase() {
    if (!(await confirmErasure(name))) return;
    try {
      await call("POST", "/v1/erasures", { body: { driver_id: name } });
      await refreshResponses();
      onAsked();
    } catch (error) {
      toast(explainForDrivers(error), "bad");
    }
  }
  const progress = h(DataTable, {
    label: t("erase.progress"),
    items: erasure,
    columns: [
      tableColumn("erase.server", ({ node }) => node),
      tableColumn("erase.state", stateOf),
      tableColumn("erase.details", detailsOf, { wide: true }),
    ],
    keyOf: ({ node }) => node,
  });
  const actions = [exportButton(name, t("erase.export")), actionButton(t("erase.erase"), erase, { class: "danger" })];
  return h(
    Section,
    { title: t("erase.title"), actions },
    softText(t("erase.help")),
    isAsked(erasure ?? []) && progress,
  );
}

function confirmErasure(name) {
  const { nodes } = identity;
  const question = nodes === null ? t("erase.ask", { name }) : t("erase.ask_some", { name, nodes: nodes.join(", ") });
  const effects = ["access", "bills", "remains"].map((each) => h("li", {}, t(`erase.what_${each}`)));
  return confirm(question, t("erase.erase"), t("cancel"), h("ul", { class: "stack" }, effects), "danger");
}
