// Dialogs for charging stations: a new one, the points of its connectors, and the card for a remote start.

import { h } from "preact";
import { get } from "../../core/api.js";
import { t } from "../../core/i18n.js";
import { identity } from "../../core/identity.js";
import { askForFields, inform } from "../../core/ui/dialog.js";
import { cardRefusal } from "../drivers/cards.js";
import { useNodes } from "../parts/nodes.js";
import { connectorsField } from "./connectors_field.js";
import { StationAddress } from "./station_address.js";
import { CARD_TAG, changeStation, readStations } from "./stations.js";

const PASSWORD = /^[!-~]{16,40}$/;
const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
const STATION_ID = /^[ -.0-~À-ɏ]{1,48}$/; // of a trimmed text

const nodeOf = (pointId) => pointId?.split(".")[0];
/** Return a field's result, whose value is undefined unless the user has changed it. */
const ifChanged = (value, before) => ({ value: value === before ? undefined : value });

const passwordField = () => ({
  id: "station-password",
  label: t("station.password"),
  check: (text) => (text === "" || PASSWORD.test(text) ? ifChanged(text, "") : { flaw: t("station.password_rule") }),
  spellcheck: false,
});

/** Return the checkbox for the choice to go without credentials. */
const openField = (isOpen) => ({
  id: "station-open",
  label: t("station.without_credentials"),
  type: "checkbox",
  value: isOpen,
  check: (isTicked) => ifChanged(isTicked, isOpen),
});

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
  function checkId(text) {
    const id = text.trim();
    if (!STATION_ID.test(id)) return { flaw: t("stations.id_rule") };
    const isAttached = stations.some((each) => each.id === id && each.registration === "ACCEPTED");
    return isAttached ? { flaw: t("stations.exists", { id }) } : { value: id };
  }
  const connectors = connectorsField({ connectors: {} }, stations);
  const fields = {
    id: {
      id: "station-id",
      label: t("stations.id"),
      hint: t("stations.id_hint"),
      check: checkId,
      spellcheck: false,
      autocapitalize: "none",
    },
    connectors,
    password: passwordField(),
    without_credentials: openField(false),
    address: { component: NewStationAddress, free: connectors.free },
  };
  async function attach({ id, ...wanted }) {
    const station = { id, node: nodeOf(Object.values(wanted.connectors)[0]) };
    await acceptStation(station, wanted);
    return station;
  }
  return askForFields(t("stations.attach"), null, fields, t("stations.attach_yes"), attach);
}

/** The address at the node of the chosen points; until one is chosen, at a node that has `free` points. */
function NewStationAddress({ form, free }) {
  const [anyNode] = useNodes().all;
  const node = nodeOf(form.values.connectors.find(Boolean)) ?? free[0]?.node ?? anyNode?.id;
  return h(StationAddress, { node });
}

/** Ask for the charging points of a station's connectors. Resolves to the body for the API, or to null. */
export async function askForPoints(station) {
  const { items } = await readStations([station.node]).catch(() => ({ items: [] })); // the node refuses a taken point, too
  const nameBefore = station.certificate_name ?? "";
  const fields = {
    connectors: connectorsField(station, items),
    password: passwordField(),
    certificate_name: {
      id: "station-certificate",
      label: t("station.certificate_name"),
      hint: t("station.certificate_hint"),
      value: nameBefore,
      check: (text) =>
        /^[ -~]*$/.test(text) ? ifChanged(text.trim(), nameBefore) : { flaw: t("station.certificate_rule") },
      maxlength: 64,
      spellcheck: false,
    },
    without_credentials: openField(Boolean(station.without_credentials)),
    lenient: {
      id: "station-lenient",
      label: t("station.deviations"),
      options: [
        ["", t("station.strict")],
        ["lenient", t("station.lenient")],
      ],
      value: station.lenient ? "lenient" : "",
      check: (text) => ifChanged(text === "lenient", Boolean(station.lenient)),
    },
  };
  const isAccepted = station.registration === "ACCEPTED";
  const title = t(isAccepted ? "station.points_of" : "station.accept_ask", { id: station.id });
  return askForFields(title, null, fields, t(isAccepted ? "save" : "station.accept"), async (body) => body);
}

/** Ask for the card that pays for a charge. Resolves to its identifier, or to null. */
export function askForCard(station, number, cards) {
  const usable = cards.filter((card) => cardRefusal(card) === null);
  const options = usable.map(({ id_tag: tag, driver_id: driver }) => h("option", { value: tag }, driver));
  const fields = {
    tag: {
      id: "start-card",
      label: t("card.tag"),
      check: (text) => (CARD_TAG.test(text.trim()) ? { value: text.trim() } : { flaw: t("card.tag_rule") }),
      list: "start-cards",
      spellcheck: false,
      autocapitalize: "characters",
    },
  };

  /** An unknown card passes, because it may be a partner's. The node checks every card again when the station starts. */
  async function checkCard({ tag }, form) {
    const { items } = await get("/v1/cards", { node: station.node, id_tag: tag }).catch(() => ({ items: [] }));
    const card = items.find(({ id_tag: known }) => known === tag.toUpperCase());
    const refusal = card && cardRefusal(card);
    return refusal ? form.refuse("tag", refusal) : tag;
  }

  const title = t("station.start_ask", { id: station.id, number });
  return askForFields(title, h("datalist", { id: "start-cards" }, options), fields, t("station.start"), checkCard);
}
