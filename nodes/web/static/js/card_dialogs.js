// Saving a card: its fields, and the question before a known card changes its owner or is unblocked.

import "./card_texts.js";
import { get, query } from "./api.js";
import { findCards, saveCard } from "./cards.js";
import { askWithForm, confirm } from "./dialog.js";
import { h, setChildren } from "./dom.js";
import { settledName } from "./driver_name.js";
import { formField } from "./form_field.js";
import { t } from "./i18n.js";
import { addStyles } from "./lazy_view.js";
import { explain } from "./problems.js";
import { now } from "./server_time.js";
import { CARD_TAG } from "./stations.js";
import { toast } from "./toast.js";

await addStyles("alerts.css");

const SUGGESTED = 8;
const TYPING_MS = 250;

/** Save a card on all nodes, and say what came of it. Throws. */
export async function saveAndTell(wanted, ifNew = false) {
  const { card, missing } = await saveCard(wanted, ifNew);
  toast(t({ ACCEPTED: "card.accepted", EXPIRED: "card.has_expired" }[card.status] ?? "card.blocked", { tag: card.id_tag, driver: card.driver_id }));
  if (missing.length > 0) toast(t("card.missed", { nodes: missing.join(", ") }), "bad");
}

/** Whether the operator wants to replace these copies of a card, if that needs a question. */
function mayReplace(copies, { id_tag: tag, driver_id: driver }) {
  const foreign = copies.find(({ driver_id: owner }) => owner !== driver);
  const isBlocked = copies.some(({ status }) => status !== "ACCEPTED");
  if (foreign === undefined && !isBlocked) return true;
  const values = { tag, driver, owner: (foreign ?? copies[0]).driver_id };
  return confirm(t(foreign ? (isBlocked ? "card.ask_both" : "card.ask_owner") : "card.ask_unblock", values), t(foreign ? "card.give" : "card.unblock", values), t("card.keep"));
}

/** Return `{elements, save, clear}`: the fields of a card. What is `given` (`tag`, `driver`) has none. `save()` resolves to whether it was saved. */
export function cardFields(prefix, given = {}) {
  const tag = formField({ id: `${prefix}-tag`, label: t("card.tag"), check: (text) => (CARD_TAG.test(text.trim()) ? { value: text.trim().toUpperCase() } : { flaw: t("card.tag_rule") }), maxlength: 36, class: "mono", spellcheck: "false", autocapitalize: "characters", value: given.tag ?? "" });
  const driver = formField({ id: `${prefix}-driver`, label: t("card.driver"), check: (text) => (text.trim() === "" ? { flaw: t("card.driver_rule") } : { value: text.trim() }), maxlength: 100, value: given.driver ?? "" });
  const expires = formField({ id: `${prefix}-expires`, label: t("card.expires"), type: "date" });
  const atOnce = formField({ id: `${prefix}-at-once`, label: t("card.at_once"), options: [["", t("card.one")], ["several", t("card.several")]] });

  async function save() {
    const [number, name] = [tag.read(), driver.read()];
    if (number.flaw ?? name.flaw) return false;
    try {
      const driverId = given.driver ?? (await settledName(name.value));
      if (driverId === null) return false;
      const [known] = (await findCards({ tags: [number.value] })).cards;
      const kept = known?.driver_id === driverId ? known : null; // another driver doesn't inherit the card's group
      const card = {
        id_tag: number.value,
        driver_id: driverId,
        status: "ACCEPTED",
        expires_ms: expires.input.value === "" ? (kept?.expires_ms > now() ? kept.expires_ms : null) : new Date(`${expires.input.value}T23:59:59`).getTime(),
        parent: kept?.parent ?? null,
        concurrent: atOnce.input.value === "several",
      };
      if (known !== undefined && !(await mayReplace(known.copies, card))) return false;
      await saveAndTell(card, known === undefined);
      return true;
    } catch (error) {
      (given.tag === undefined ? tag : driver).refuse(explain(error));
      return false;
    }
  }

  const elements = [given.tag === undefined && tag.element, given.driver === undefined && driver.element, expires.element, atOnce.element].filter(Boolean);
  return { elements, driver, save, clear: () => [tag, driver, expires, atOnce].forEach((field) => field.fill("")) };
}

/** Ask whose a refused card is, and save it. Resolves to whether it was saved. */
export async function registerCard(tag) {
  const { elements, driver, save } = cardFields("register", { tag });
  const names = h("div", { class: "card-drivers", role: "group", "aria-label": t("card.known_drivers") });
  let timer;

  async function suggest() {
    const typed = driver.input.value.trim();
    const { items } = await get(`/v1/drivers${query({ q: typed, limit: SUGGESTED })}`).catch(() => ({ items: [] })); // the name can still be typed
    if (typed !== driver.input.value.trim()) return;
    setChildren(names, items.filter(({ blocked }) => !blocked).map(({ id }) => h("button", { type: "button", onclick: () => driver.fill(id) }, id)));
  }

  driver.input.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(suggest, TYPING_MS);
  });
  suggest();
  return Boolean(await askWithForm(t("card.register_of", { tag }), [elements[0], names, elements.slice(1)], t("card.register"), async () => (await save()) || null));
}

/** Ask for a driver's new card, and save it. */
export function addCard(driver) {
  const { elements, save } = cardFields("add", { driver });
  return askWithForm(t("card.new"), elements, t("card.save"), async () => (await save()) || null);
}
