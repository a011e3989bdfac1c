// What a station's page reads only on request: its configuration, and its last OCPP messages.

import { call, get } from "./api.js";
import { askWithForm } from "./dialog.js";
import { h, setChildren, setText } from "./dom.js";
import { formField } from "./form_field.js";
import { clockExact, day } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { dataTable, section, tag, twoLines } from "./page_parts.js";
import { explain } from "./problems.js";
import { now } from "./server_time.js";
import { patient, stationPath } from "./stations.js";
import { toast } from "./toast.js";

const KEYS_SHOWN = 200;
const CHARS_SHOWN = 240;

const whyNot = (error) => tOrNull(`config.${error.body?.station_status ?? error.kind}`) ?? (error.kind === "station-refused" ? error.message : explain(error));

/** Return a section whose button awaits `load()`, and then shows `content`. */
function onRequest(title, label, lead, load, ...content) {
  const error = h("p", { class: "error", role: "alert" });
  const body = h("div", { class: "stack", hidden: true }, content);
  const button = h("button", { type: "button", onclick }, label);
  async function onclick() {
    button.disabled = true;
    setText(error, "");
    try {
      await load();
      body.hidden = false;
    } catch (failure) {
      setText(error, whyNot(failure));
    }
    button.disabled = false;
  }
  return section(title, { actions: [button] }, h("p", { class: "soft small" }, lead), error, body);
}

/** Return the section with a station's configuration. */
export function stationConfiguration(station) {
  const path = stationPath(station, "/configuration");
  const needRestart = new Set();
  let items = [];
  const search = h("input", { type: "search", placeholder: t("config.search"), "aria-label": t("config.search"), oninput: draw });
  const note = h("p", { class: "soft small", role: "status" });
  const columns = [
    { label: t("config.key"), cell: ({ key }) => key },
    { label: t("config.value"), wide: true, cell: ({ key, value, is_secret: isSecret }) => twoLines(value ?? (isSecret ? t("config.secret") : "–"), needRestart.has(key) && tag(t("config.needs_restart"), "warn")) },
    { label: "", cell: ({ key, is_read_only: isFixed }) => (isFixed ? tag(t("config.read_only")) : h("button", { type: "button", class: "link", "aria-label": `${t("config.change")} ${key}`, onclick: () => change(key) }, t("config.change"))) },
  ];
  const table = dataTable({ label: t("config.title"), columns, key: ({ key }) => key, empty: t("config.none") });

  function draw() {
    table.show(items.filter(({ key }) => key.toLowerCase().includes(search.value.trim().toLowerCase())).slice(0, KEYS_SHOWN));
  }

  async function load() {
    const { data } = await call("GET", path, patient);
    items = data.items;
    setText(note, [!data.is_complete && t("config.incomplete"), items.length > KEYS_SHOWN && t("config.most", { shown: KEYS_SHOWN })].filter(Boolean).join(" "));
    draw();
  }

  async function change(key) {
    const item = items.find((each) => each.key === key);
    const field = formField({ id: "config-value", label: t("config.value"), check: (value) => (value === "" && item.is_secret ? { flaw: t("config.enter") } : { value }), spellcheck: "false", autocapitalize: "none" });
    field.fill(item.is_secret ? "" : (item.value ?? ""));
    const changed = await askWithForm(key, field.element, t("save"), async () => {
      const { value } = field.read();
      if (value === undefined) return null;
      try {
        return { value, ...(await call("POST", path, { body: { key, value }, ...patient })).data };
      } catch (error) {
        field.refuse(whyNot(error));
        return null;
      }
    }, "station-dialog");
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
    const head = h("p", { class: "line" }, h("strong", {}, `${direction === "to-station" ? "→" : "←"} ${action ?? ""}`), kind, h("small", { class: "soft" }, `${t(`messages.${direction}`)} · ${day(atMs, now())} ${clockExact(atMs)}`));
    const whole = h("code", {}, isCut ? `${text} …` : text);
    return h("li", {}, head, text.length <= CHARS_SHOWN ? whole : h("details", {}, h("summary", {}, h("code", {}, `${text.slice(0, CHARS_SHOWN / 2)} …`)), whole));
  }
  async function load() {
    const { items } = await get(stationPath(station, "/messages"));
    setChildren(list, items.length === 0 ? h("li", { class: "soft" }, t("messages.none")) : items.map(row));
  }
  return onRequest(t("messages.title"), t("messages.read"), t("messages.lead"), load, list);
}
