// Dialogs for charging stations: the points of its connectors, and the card for a remote start.

import { askWithForm } from "./dialog.js";
import { h, setChildren } from "./dom.js";
import { formField } from "./form_field.js";
import { t } from "./i18n.js";
import { points } from "./point_store.js";
import { CARD_TAG } from "./stations.js";

const PASSWORD = /^[!-~]{16,40}$/;
const CONNECTORS_MOST = 20;

/** Ask for the charging points of a station's connectors. Resolves to the body for the API, or to null. */
export async function askForPoints(station, stations) {
  const taken = new Set(stations.filter((each) => each.id !== station.id || each.node !== station.node).flatMap(({ connectors }) => Object.values(connectors).map(({ point_id: id }) => id)));
  const free = [...points.all()].filter(({ id, node }) => node === station.node && !taken.has(id)).sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
  const options = [["", t("station.no_point")], ...free.map(({ id, name }) => [id, `${name} (${id.split(".")[1]})`])];
  const fields = h("div", { class: "stack" });
  const selects = [];
  const error = h("p", { class: "error", role: "alert" });
  const more = h("button", { type: "button", class: "link", onclick: () => add("") }, t("station.more"));

  function add(pointId) {
    const number = selects.length + 1;
    const field = formField({ id: `connector-${number}`, label: t("station.connector", { number }), options });
    field.fill(pointId);
    selects.push(field.input);
    fields.append(field.element);
    more.hidden = selects.length >= CONNECTORS_MOST;
  }
  const known = Math.max(1, ...Object.keys(station.connectors).map(Number));
  for (let number = 1; number <= Math.min(known, CONNECTORS_MOST); number++) add(station.connectors[number]?.point_id ?? "");

  const password = formField({ id: "station-password", label: t("station.password"), check: (text) => (text === "" || PASSWORD.test(text) ? { value: text || undefined } : { flaw: t("station.password_rule") }), spellcheck: "false" });
  const nameBefore = station.certificate_name ?? "";
  const certificate = formField({ id: "station-certificate", label: t("station.certificate_name"), check: (text) => (text.trim() === nameBefore ? {} : /^[ -~]*$/.test(text) ? { value: text.trim() } : { flaw: t("station.certificate_rule") }), maxlength: 64, spellcheck: "false" });
  certificate.fill(nameBefore);
  certificate.element.append(h("small", { class: "soft" }, t("station.certificate_hint")));
  const deviations = formField({ id: "station-lenient", label: t("station.deviations"), options: [["", t("station.strict")], ["lenient", t("station.lenient")]] });
  deviations.fill(station.lenient ? "lenient" : "");
  const title = t(station.registration === "ACCEPTED" ? "station.points_of" : "station.accept_ask", { id: station.id });
  const yes = t(station.registration === "ACCEPTED" ? "save" : "station.accept");
  return askWithForm(title, [fields, more, password.element, certificate.element, deviations.element, error], yes, () => {
    const connectors = Object.fromEntries(selects.map((select, at) => [at + 1, select.value]).filter(([, id]) => id !== ""));
    const ids = Object.values(connectors);
    const { value, flaw } = password.read();
    const name = certificate.read();
    const lenient = deviations.input.value === "lenient";
    setChildren(error, ids.length === 0 ? t("station.choose") : new Set(ids).size < ids.length ? t("station.twice") : "");
    return error.textContent !== "" || (flaw ?? name.flaw) !== undefined ? null : { connectors, password: value, certificate_name: name.value, lenient: lenient === Boolean(station.lenient) ? undefined : lenient };
  });
}

/** Ask for the card that pays for a charge. Resolves to its identifier, or to null. */
export function askForCard(station, number, cards) {
  const usable = cards.filter(({ status }) => status === "ACCEPTED");
  const field = formField({ id: "start-card", label: t("card.tag"), check: (text) => (CARD_TAG.test(text.trim()) ? { value: text.trim() } : { flaw: t("card.tag_rule") }), list: "start-cards", spellcheck: "false", autocapitalize: "characters" });
  if (usable.length > 0) field.fill(usable[0].id_tag);
  const list = h("datalist", { id: "start-cards" }, usable.map(({ id_tag: tag, driver_id: driver }) => h("option", { value: tag }, driver)));
  return askWithForm(t("station.start_ask", { id: station.id, number }), [field.element, list], t("station.start"), () => field.read().value ?? null);
}
