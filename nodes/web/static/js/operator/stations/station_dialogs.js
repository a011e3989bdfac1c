// Dialogs for charging stations: a new one, the points of its connectors, and the card for a remote start.

import { get } from "../../core/api.js";
import { askWithForm, inform } from "../../core/dialog.js";
import { caption, errorText, h, linkButton, linkTo, setChildren } from "../../core/dom.js";
import { formField } from "../../core/form_field.js";
import { compareTexts } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { identity, mayManage } from "../../core/identity.js";
import { address } from "../../core/page_parts.js";
import { points } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { nodes } from "../cluster.js";
import { cardRefusal } from "../drivers/cards.js";
import { stationAddress } from "./station_address.js";
import { CARD_TAG, changeStation, readStations } from "./stations.js";

const PASSWORD = /^[!-~]{16,40}$/;
const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
const STATION_ID = /^[ -.0-~À-ɏ]{1,48}$/; // of a trimmed text
const CONNECTORS_MOST = 20;

/** Return `{elements, read, node}`: a select for each connector. A station without `node` may get the points of any. */
function connectorFields(station, stations, onChange = () => {}) {
  const taken = new Set(
    stations
      .filter((each) => each.id !== station.id || each.node !== station.node)
      .flatMap(({ connectors }) => Object.values(connectors).map(({ point_id: id }) => id)),
  );
  const free = points
    .all()
    .filter(({ id, node }) => (station.node === undefined ? mayManage(node) : node === station.node) && !taken.has(id))
    .sort((a, b) => compareTexts(a.name, b.name));
  const options = [
    ["", t("station.no_point")],
    ...free.map(({ id, name }) => [id, `${name} (${station.node === undefined ? id : id.split(".")[1]})`]),
  ];
  const fields = h("div", { class: "stack", onchange: onChange });
  const selects = [];
  const error = errorText();
  const more = linkButton(t("station.more"), () => add(""));

  function add(pointId) {
    const number = selects.length + 1;
    const isOffered = options.some(([id]) => id === pointId); // a retired point isn't
    const field = formField({
      id: `connector-${number}`,
      label: t("station.connector", { number }),
      options: isOffered ? options : [...options, [pointId, pointId]],
    });
    field.fill(pointId);
    selects.push(field.input);
    fields.append(field.element);
    more.hidden = selects.length >= CONNECTORS_MOST;
  }
  const known = Math.max(1, ...Object.keys(station.connectors).map(Number));
  for (let number = 1; number <= Math.min(known, CONNECTORS_MOST); number++)
    add(station.connectors[number]?.point_id ?? "");
  if (station.node === undefined && free.length === 1) selects[0].value = free[0].id;
  const chosen = () => selects.map((select, at) => [at + 1, select.value]).filter(([, id]) => id !== "");
  const owners = () => [...new Set(chosen().map(([, id]) => id.split(".")[0]))];

  function read() {
    const ids = chosen().map(([, id]) => id);
    setChildren(
      error,
      ids.length === 0
        ? t("station.choose")
        : new Set(ids).size < ids.length
          ? t("station.twice")
          : owners().length > 1
            ? t("stations.one_server")
            : "",
    );
    const unshown = Object.entries(station.connectors)
      .map(([number, { point_id: id }]) => [number, id])
      .filter(([number, id]) => number > selects.length && id);
    return error.textContent === "" ? Object.fromEntries([...chosen(), ...unshown]) : null;
  }

  const none = free.length === 0 && h("p", {}, linkTo(address("points"), t("stations.no_free_point")));
  return { elements: [none, fields, more, error], read, node: () => owners()[0] ?? free[0]?.node };
}

const passwordField = () =>
  formField({
    id: "station-password",
    label: t("station.password"),
    check: (text) =>
      text === "" || PASSWORD.test(text) ? { value: text || undefined } : { flaw: t("station.password_rule") },
    spellcheck: "false",
  });

/** Return the checkbox for the choice to go without credentials. Its value is undefined unless the user changes it. */
function openField(station) {
  const checked = Boolean(station.without_credentials);
  const field = formField({
    id: "station-open",
    label: t("station.without_credentials"),
    type: "checkbox",
    checked,
    check: () => ({ value: field.input.checked === checked ? undefined : field.input.checked }),
  });
  return field;
}

/** Return 20 random letters and digits, which suit every OCPP version. */
const randomPassword = () =>
  Array.from(crypto.getRandomValues(new Uint8Array(20)), (byte) => BASE32[byte % 32]).join("");

/** Accept a station with the `wanted` settings. If the node would miss credentials, make up a password and show it. */
export async function acceptStation(station, wanted) {
  const hasCredentials =
    wanted.password || station.has_password || (wanted.certificate_name ?? station.certificate_name);
  const mayBeOpen = station.registration === "ACCEPTED" || (wanted.without_credentials ?? station.without_credentials);
  const password = identity.authentication && !hasCredentials && !mayBeOpen ? randomPassword() : undefined;
  await changeStation(station, { ...wanted, registration: "ACCEPTED", password: password ?? wanted.password });
  if (password) await inform(t("station.made_up", { id: station.id }), h("code", {}, password));
  return null;
}

/** Ask for a new station, and store it as accepted. Resolves to `{id, node}`, or to null. */
export function askToAttach(stations) {
  const where = stationAddress();
  const isAttached = (name) => stations.some((each) => each.id === name && each.registration === "ACCEPTED");
  const check = (text) =>
    !STATION_ID.test(text.trim())
      ? { flaw: t("stations.id_rule") }
      : isAttached(text.trim())
        ? { flaw: t("stations.exists", { id: text.trim() }) }
        : { value: text.trim() };
  const id = formField({
    id: "station-id",
    label: t("stations.id"),
    check,
    spellcheck: "false",
    autocapitalize: "none",
  });
  id.element.append(caption(t("stations.id_hint")));
  const connectors = connectorFields({ connectors: {} }, stations, showAddress);
  const password = passwordField();
  const open = openField({});
  const error = errorText();
  function showAddress() {
    where.show(connectors.node() ?? nodes()[0]?.id, "");
  }
  showAddress();
  return askWithForm(
    t("stations.attach"),
    [id.element, connectors.elements, password.element, open.element, where.element, error],
    t("stations.attach_yes"),
    async () => {
      const [name, chosen, secret] = [id.read(), connectors.read(), password.read()];
      if (chosen === null || (name.flaw ?? secret.flaw) !== undefined) return null;
      const station = { id: name.value, node: connectors.node() };
      try {
        await acceptStation(station, {
          connectors: chosen,
          password: secret.value,
          without_credentials: open.read().value,
        });
        return station;
      } catch (failure) {
        setChildren(error, explain(failure));
        return null;
      }
    },
  );
}

/** Ask for the charging points of a station's connectors. Resolves to the body for the API, or to null. */
export async function askForPoints(station) {
  const { items } = await readStations([station.node]).catch(() => ({ items: [] })); // the node refuses a taken point, too
  const fields = connectorFields(station, items);
  const password = passwordField();
  const nameBefore = station.certificate_name ?? "";
  const certificate = formField({
    id: "station-certificate",
    label: t("station.certificate_name"),
    check: (text) =>
      text.trim() === nameBefore
        ? {}
        : /^[ -~]*$/.test(text)
          ? { value: text.trim() }
          : { flaw: t("station.certificate_rule") },
    maxlength: 64,
    spellcheck: "false",
  });
  certificate.fill(nameBefore);
  certificate.element.append(caption(t("station.certificate_hint")));
  const open = openField(station);
  const deviations = formField({
    id: "station-lenient",
    label: t("station.deviations"),
    options: [
      ["", t("station.strict")],
      ["lenient", t("station.lenient")],
    ],
  });
  deviations.fill(station.lenient ? "lenient" : "");
  const title = t(station.registration === "ACCEPTED" ? "station.points_of" : "station.accept_ask", { id: station.id });
  const yes = t(station.registration === "ACCEPTED" ? "save" : "station.accept");
  const content = [fields.elements, password.element, certificate.element, open.element, deviations.element];
  return askWithForm(title, content, yes, () => {
    const connectors = fields.read();
    const { value, flaw } = password.read();
    const name = certificate.read();
    const lenient = deviations.input.value === "lenient";
    return connectors === null || (flaw ?? name.flaw) !== undefined
      ? null
      : {
          connectors,
          password: value,
          certificate_name: name.value,
          without_credentials: open.read().value,
          lenient: lenient === Boolean(station.lenient) ? undefined : lenient,
        };
  });
}

/** Ask for the card that pays for a charge. Resolves to its identifier, or to null. */
export function askForCard(station, number, cards) {
  const usable = cards.filter((card) => cardRefusal(card) === null);
  const field = formField({
    id: "start-card",
    label: t("card.tag"),
    check: (text) => (CARD_TAG.test(text.trim()) ? { value: text.trim() } : { flaw: t("card.tag_rule") }),
    list: "start-cards",
    spellcheck: "false",
    autocapitalize: "characters",
  });
  const list = h(
    "datalist",
    { id: "start-cards" },
    usable.map(({ id_tag: tag, driver_id: driver }) => h("option", { value: tag }, driver)),
  );

  /** An unknown card passes, because it may be a partner's. The node checks every card again when the station starts. */
  async function readCard() {
    const { value: tag } = field.read();
    if (tag === undefined) return null;
    const { items } = await get("/v1/cards", { node: station.node, id_tag: tag }).catch(() => ({ items: [] }));
    const card = items.find(({ id_tag: known }) => known === tag.toUpperCase());
    const refusal = card && cardRefusal(card);
    field.refuse(refusal ?? "");
    return refusal ? null : tag;
  }

  const title = t("station.start_ask", { id: station.id, number });
  return askWithForm(title, [field.element, list], t("station.start"), readCard);
}
