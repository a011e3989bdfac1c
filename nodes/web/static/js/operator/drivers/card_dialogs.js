// Saving a card: its fields, and the question before a known card changes its owner or is unblocked.

import { h } from "preact";
import { tellChange } from "../../core/everywhere.js";
import { t } from "../../core/i18n.js";
import { addStyles } from "../../core/page.js";
import { explain } from "../../core/problems.js";
import { refreshResponses } from "../../core/responses.js";
import { now } from "../../core/server_time.js";
import { askForFields, confirm } from "../../core/ui/dialog.js";
import { actionButton } from "../../core/ui/elements.js";
import { needed } from "../../core/ui/form.js";
import { useGet, useSettled } from "../../core/ui/hooks.js";
import { localText } from "../../core/zones.js";
import { CARD_TAG } from "../stations/stations.js";
import { cardRefusal, findCards, saveCard } from "./cards.js";
import { settledName } from "./driver_name.js";

await addStyles("alerts.css");

const SUGGESTED = 8;
const TYPING_MS = 250;

/** Save a card on all nodes, and say what came of it. Throws. */
export async function saveAndTell(wanted) {
  const result = await saveCard(wanted);
  await refreshResponses();
  const card = result.answers[0].data;
  const text = cardRefusal(card) ?? t("card.accepted", { tag: card.id_tag, driver: card.driver_id });
  tellChange(text, result, wanted.status !== "ACCEPTED");
}

/** Whether the operator wants to replace these copies of a card, if that needs a question. */
function mayReplace(copies, { id_tag: tag, driver_id: driver }) {
  const foreign = copies.find(({ driver_id: owner }) => owner !== driver);
  const isBlocked = copies.some(({ status }) => status !== "ACCEPTED");
  if (foreign === undefined && !isBlocked) return true;
  const values = { tag, driver, owner: (foreign ?? copies[0]).driver_id };
  return confirm(
    t(foreign ? (isBlocked ? "card.ask_both" : "card.ask_owner") : "card.ask_unblock", values),
    t(foreign ? "card.give" : "card.unblock", values),
    t("card.keep"),
  );
}

const endOfDay = (day) => new Date(`${day}T23:59:59`).getTime();

const expiryField = (prefix, value) => ({ id: `${prefix}-expires`, label: t("card.expires"), type: "date", value });

const atOnceField = (prefix, value) => ({
  id: `${prefix}-at-once`,
  label: t("card.at_once"),
  options: [
    ["", t("card.one")],
    ["several", t("card.several")],
  ],
  value,
});

/** Change a card's expiry, or how many charges it may have at once. All else stays, and so does a block at any node. */
export function editCard(card) {
  const hasRunOut = ({ status, expires_ms: ms }) => status === "EXPIRED" && ms !== null && ms <= now();
  const blocked = card.copies.find((copy) => copy.status !== "ACCEPTED" && !hasRunOut(copy));
  const day = card.expires_ms === null ? "" : localText(card.expires_ms).slice(0, 10);
  const fields = {
    expires_ms: expiryField("edit", day),
    concurrent: atOnceField("edit", card.concurrent ? "several" : ""),
  };
  return askForFields(t("card.edit_of", { tag: card.id_tag }), null, fields, t("card.save"), async (typed) => {
    const typedMs = typed.expires_ms === "" ? null : endOfDay(typed.expires_ms);
    await saveAndTell({
      ...card,
      status: blocked?.status ?? "ACCEPTED",
      expires_ms: typed.expires_ms === day ? card.expires_ms : typedMs,
      concurrent: typed.concurrent === "several",
    });
    return true;
  });
}

/** Return the fields of a new card, for `useFields`. */
export const cardFields = (prefix) => ({
  tag: {
    id: `${prefix}-tag`,
    label: t("card.tag"),
    check: (text) => (CARD_TAG.test(text.trim()) ? { value: text.trim().toUpperCase() } : { flaw: t("card.tag_rule") }),
    maxlength: 36,
    class: "mono",
    spellcheck: false,
    autocapitalize: "characters",
  },
  driver: {
    id: `${prefix}-driver`,
    label: t("card.driver"),
    check: (text) => needed(text, "card.driver_rule"),
    maxlength: 100,
  },
  expires: expiryField(prefix),
  atOnce: atOnceField(prefix),
});

/**
 * Save the card in a form's `values`. What is `given`, the `tag` or the `driver`, has no field. Resolves to true, or to
 * null if the card isn't saved.
 */
export async function saveNewCard(values, form, given = {}) {
  const { tag = given.tag, expires } = values;
  try {
    const driverId = given.driver ?? (await settledName(values.driver));
    if (driverId === null) return null;
    const [known] = (await findCards({ tags: [tag] })).cards;
    const kept = known?.driver_id === driverId ? known : null; // another driver doesn't inherit the card's group
    const keptExpiryMs = kept?.expires_ms > now() ? kept.expires_ms : null;
    const isAtOnceChosen = form.values.atOnce !== undefined;
    const card = {
      id_tag: tag,
      driver_id: driverId,
      status: "ACCEPTED",
      expires_ms: expires === "" ? keptExpiryMs : endOfDay(expires),
      parent: kept?.parent ?? null,
      copies: known?.copies,
      concurrent: isAtOnceChosen ? values.atOnce === "several" : kept?.concurrent === true,
    };
    if (known !== undefined && !(await mayReplace(known.copies, card))) return null;
    await saveAndTell(card);
    return true;
  } catch (error) {
    return form.refuse(given.tag === undefined ? "tag" : "driver", explain(error));
  }
}

/** Ask whose a refused card is, and save it. */
export function registerCard(tag) {
  const { driver, expires, atOnce } = cardFields("register");
  const fields = { driver, suggestions: { component: KnownDrivers }, expires, atOnce };
  const save = (values, form) => saveNewCard(values, form, { tag: tag.trim().toUpperCase() });
  return askForFields(t("card.register_of", { tag }), null, fields, t("card.register"), save);
}

/** Buttons that fill in the names of known drivers. If these can't be read, the name can still be typed. */
function KnownDrivers({ form }) {
  const typed = useSettled(form.values.driver?.trim(), TYPING_MS);
  const drivers = useGet("/v1/drivers", { q: typed, limit: SUGGESTED }).data?.items ?? [];
  const buttons = drivers.filter(({ blocked }) => !blocked).map(({ id }) => actionButton(id, () => choose(id)));
  function choose(id) {
    form.set({ driver: id });
    form.fields.get("driver").input.focus(); // the buttons are drawn anew for that name
  }
  return h("div", { class: "card-drivers", role: "group", "aria-label": t("card.known_drivers") }, buttons);
}

/** Ask for a driver's new card, and save it. */
export function addCard(driver) {
  const { tag, expires, atOnce } = cardFields("add");
  const save = (values, form) => saveNewCard(values, form, { driver });
  return askForFields(t("card.new"), null, { tag, expires, atOnce }, t("card.save"), save);
}
