// What a station's page reads only on request: its configuration, and its last OCPP messages. They stay out of the store,
// which would ask the station again by itself.

import { h } from "preact";
import { useState } from "preact/hooks";
import { call, get } from "../../core/api.js";
import { clockExact, day, joinWords } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { explain } from "../../core/problems.js";
import { toast } from "../../core/toast.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { askForFields } from "../../core/ui/dialog.js";
import {
  caption,
  disclosure,
  errorText,
  linkButton,
  searchInput,
  smallText,
  stack,
  statusText,
} from "../../core/ui/elements.js";
import { busyButton, Section, tag, twoLines } from "../../core/ui/page_parts.js";
import { patient, stationPath } from "./stations.js";

const KEYS_SHOWN = 200;
const CHARS_SHOWN = 240;

const whyNot = (error) =>
  tOrNull(`config.${error.body?.station_status ?? error.kind}`) ??
  (error.kind === "station-refused" ? error.message : explain(error));

/** A section whose button awaits `load()`. */
function OnRequest({ title, label, lead, load, children }) {
  const [error, setError] = useState("");
  function read() {
    setError("");
    return load();
  }
  const button = busyButton(label, read, { onError: (failure) => setError(whyNot(failure)) });
  return h(Section, { title, actions: button }, smallText(lead), errorText(error), children);
}

/** The section with a station's configuration. */
export function StationConfiguration({ station }) {
  const path = stationPath(station, "/configuration");
  const [configuration, setConfiguration] = useState(null);
  const [restartKeys, setRestartKeys] = useState([]); // of the changes that the station applies at its next start
  const load = async () => setConfiguration(await get(path, {}, patient));

  async function change(item) {
    const { key } = item;
    const changed = await askForValue(path, item);
    if (changed === null) return;
    if (!item.is_secret) item.value = changed.value;
    setRestartKeys(changed.needs_restart ? [...restartKeys, key] : [...restartKeys]);
    toast(t(changed.needs_restart ? "config.saved_restart" : "config.saved", { key }));
  }

  const content = configuration && h(ConfigurationTable, { configuration, restartKeys, change });
  return h(OnRequest, { title: t("config.title"), label: t("config.read"), lead: t("config.lead"), load }, content);
}

function ConfigurationTable({ configuration: { items, is_complete: isComplete }, restartKeys, change }) {
  const [searched, setSearched] = useState("");
  const found = items.filter(({ key }) => key.toLowerCase().includes(searched.trim().toLowerCase()));
  const valueOfKey = ({ key, value, is_secret: isSecret }) =>
    twoLines(
      value ?? (isSecret ? t("config.secret") : "–"),
      restartKeys.includes(key) && tag(t("config.needs_restart"), "warn"),
    );
  const changeButton = (item) =>
    linkButton(t("config.change"), () => change(item), { "aria-label": `${t("config.change")} ${item.key}` });
  const table = h(DataTable, {
    label: t("config.title"),
    items: found.slice(0, KEYS_SHOWN),
    columns: [
      tableColumn("config.key", ({ key }) => key),
      tableColumn("config.value", valueOfKey, { wide: true }),
      { label: "", cell: (item) => (item.is_read_only ? tag(t("config.read_only")) : changeButton(item)) },
    ],
    keyOf: ({ key }) => key,
    empty: t("config.none"),
  });
  const notes = [
    !isComplete && t("config.incomplete"),
    items.length > KEYS_SHOWN && t("config.most", { shown: KEYS_SHOWN }),
  ];
  const search = searchInput(t("config.search"), {
    value: searched,
    onInput: ({ target }) => setSearched(target.value),
  });
  return stack(search, statusText(joinWords(notes)), table);
}

/** Ask for a key's new value, and send it to the station. Resolves to `{value, needs_restart}`, or to null. */
function askForValue(path, { key, value: present, is_secret: isSecret }) {
  const field = {
    id: "config-value",
    label: t("config.value"),
    value: isSecret ? "" : present,
    check: (value) => (value === "" && isSecret ? { flaw: t("config.enter") } : { value }),
    spellcheck: false,
    autocapitalize: "none",
  };
  const save = ({ value }, form) =>
    call("POST", path, { body: { key, value }, ...patient }).then(
      ({ data }) => ({ value, ...data }),
      (error) => form.refuse("value", whyNot(error)),
    );
  return askForFields(key, null, { value: field }, t("save"), save);
}

/** The section with a station's last messages. */
export function StationMessages({ station }) {
  const [messages, setMessages] = useState(null);
  const load = async () => setMessages((await get(stationPath(station, "/messages"))).items);
  const rows = messages?.length > 0 ? messages.map(messageItem) : h("li", { class: "soft" }, t("messages.none"));
  const content = messages && stack(h("ol", { class: "card station-messages" }, rows));
  return h(
    OnRequest,
    { title: t("messages.title"), label: t("messages.read"), lead: t("messages.lead"), load },
    content,
  );
}

function messageItem({ at_ms: atMs, direction, type, action, text, is_cut: isCut }) {
  const head = h(
    "p",
    { class: "line" },
    h("strong", {}, `${direction === "to-station" ? "→" : "←"} ${action ?? ""}`),
    type !== "call" && tag(t(`messages.${type}`), type === "result" ? "" : "bad"),
    caption(`${t(`messages.${direction}`)} · ${day(atMs)} ${clockExact(atMs)}`),
  );
  const whole = h("code", {}, isCut ? `${text} …` : text);
  const beginning = h("code", {}, `${text.slice(0, CHARS_SHOWN / 2)} …`);
  return h("li", {}, head, text.length <= CHARS_SHOWN ? whole : disclosure(beginning, whole));
}
