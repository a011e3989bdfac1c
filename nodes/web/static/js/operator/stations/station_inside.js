// What a station's page reads only on request: its configuration, and its last OCPP messages.

import { call, get } from "../../core/api.js";
import { askWithForm } from "../../core/dialog.js";
import {
  caption,
  disclosure,
  errorText,
  h,
  linkButton,
  searchInput,
  setChildren,
  setText,
  smallText,
  statusText,
} from "../../core/dom.js";
import { formField } from "../../core/form_field.js";
import { clockExact, day, joinWords } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { busyButton, dataTable, section, tableColumn, tag, twoLines } from "../../core/page_parts.js";
import { explain } from "../../core/problems.js";
import { toast } from "../../core/toast.js";
import { patient, stationPath } from "./stations.js";

const KEYS_SHOWN = 200;
const CHARS_SHOWN = 240;

const whyNot = (error) =>
  tOrNull(`config.${error.body?.station_status ?? error.kind}`) ??
  (error.kind === "station-refused" ? error.message : explain(error));

/** Return a section whose button awaits `load()`, and then shows `content`. */
function onRequest(title, label, lead, load, ...content) {
  const error = errorText();
  const body = h("div", { class: "stack", hidden: true }, content);
  const button = busyButton(label, read, {}, (failure) => setText(error, whyNot(failure)));
  async function read() {
    setText(error, "");
    await load();
    body.hidden = false;
  }
  return section(title, { actions: [button] }, smallText(lead), error, body);
}

/** Return the section with a station's configuration. */
export function stationConfiguration(station) {
  const path = stationPath(station, "/configuration");
  const needRestart = new Set();
  let items = [];
  const search = searchInput(t("config.search"), { oninput: draw });
  const note = statusText();
  const columns = [
    tableColumn("config.key", ({ key }) => key),
    tableColumn(
      "config.value",
      ({ key, value, is_secret: isSecret }) =>
        twoLines(
          value ?? (isSecret ? t("config.secret") : "–"),
          needRestart.has(key) && tag(t("config.needs_restart"), "warn"),
        ),
      { wide: true },
    ),
    {
      label: "",
      cell: ({ key, is_read_only: isFixed }) =>
        isFixed
          ? tag(t("config.read_only"))
          : linkButton(t("config.change"), () => change(key), { "aria-label": `${t("config.change")} ${key}` }),
    },
  ];
  const table = dataTable({ label: t("config.title"), columns, key: ({ key }) => key, empty: t("config.none") });

  function draw() {
    table.show(
      items.filter(({ key }) => key.toLowerCase().includes(search.value.trim().toLowerCase())).slice(0, KEYS_SHOWN),
    );
  }

  async function load() {
    const { data } = await call("GET", path, patient);
    items = data.items;
    setText(
      note,
      joinWords([
        !data.is_complete && t("config.incomplete"),
        items.length > KEYS_SHOWN && t("config.most", { shown: KEYS_SHOWN }),
      ]),
    );
    draw();
  }

  async function change(key) {
    const item = items.find((each) => each.key === key);
    const field = formField({
      id: "config-value",
      label: t("config.value"),
      check: (value) => (value === "" && item.is_secret ? { flaw: t("config.enter") } : { value }),
      spellcheck: "false",
      autocapitalize: "none",
    });
    field.fill(item.is_secret ? "" : (item.value ?? ""));
    const changed = await askWithForm(
      key,
      field.element,
      t("save"),
      async () => {
        const { value } = field.read();
        if (value === undefined) return null;
        try {
          return { value, ...(await call("POST", path, { body: { key, value }, ...patient })).data };
        } catch (error) {
          field.refuse(whyNot(error));
          return null;
        }
      },
      "station-dialog",
    );
    if (changed === null) return;
    if (!item.is_secret) item.value = changed.value;
    if (changed.needs_restart) needRestart.add(key);
    toast(t(changed.needs_restart ? "config.saved_restart" : "config.saved", { key }));
    draw();
  }

  return onRequest(t("config.title"), t("config.read"), t("config.lead"), load, search, note, table.element);
}

/** Return the section with a station's last messages. */
export function stationMessages(station) {
  const list = h("ol", { class: "card station-messages" });
  function row({ at_ms: atMs, direction, type, action, text, is_cut: isCut }) {
    const kind = type === "call" ? null : tag(t(`messages.${type}`), type === "result" ? "" : "bad");
    const head = h(
      "p",
      { class: "line" },
      h("strong", {}, `${direction === "to-station" ? "→" : "←"} ${action ?? ""}`),
      kind,
      caption(`${t(`messages.${direction}`)} · ${day(atMs)} ${clockExact(atMs)}`),
    );
    const whole = h("code", {}, isCut ? `${text} …` : text);
    return h(
      "li",
      {},
      head,
      text.length <= CHARS_SHOWN ? whole : disclosure(h("code", {}, `${text.slice(0, CHARS_SHOWN / 2)} …`), whole),
    );
  }
  async function load() {
    const { items } = await get(stationPath(station, "/messages"));
    setChildren(list, items.length === 0 ? h("li", { class: "soft" }, t("messages.none")) : items.map(row));
  }
  return onRequest(t("messages.title"), t("messages.read"), t("messages.lead"), load, list);
}
