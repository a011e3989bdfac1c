// Saving a card: its fields, and the question before a known card changes its owner or is unblocked.

import { get } from "../../core/api.js";
import { askForFields, askWithForm, confirm } from "../../core/dialog.js";
import { actionButton, h, setChildren } from "../../core/dom.js";
import { tellChange } from "../../core/everywhere.js";
import { formField, needed } from "../../core/form_field.js";
import { t } from "../../core/i18n.js";
import { addStyles } from "../../core/lazy_view.js";
import { explain } from "../../core/problems.js";
import { now } from "../../core/server_time.js";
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

const expiryField = (prefix, day) =>
  formField({ id: `${prefix}-expires`, label: t("card.expires"), type: "date", value: day });

const atOnceField = (prefix, isSeveral) =>
  formField({
    id: `${prefix}-at-once`,
    label: t("card.at_once"),
    options: [
      ["", t("card.one")],
      ["several", t("card.several")],
    ],
    value: isSeveral ? "several" : "",
  });

/** Change a card's expiry, or how many charges it may have at once. All else stays, and so does a block at any node. */
export function editCard(card) {
  const hasRunOut = ({ status, expires_ms: ms }) => status === "EXPIRED" && ms !== null && ms <= now();
  const blocked = card.copies.find((copy) => copy.status !== "ACCEPTED" && !hasRunOut(copy));
  const day = card.expires_ms === null ? "" : localText(card.expires_ms).slice(0, 10);
  const fields = { expires_ms: expiryField("edit", day), concurrent: atOnceField("edit", card.concurrent) };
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

/** Return `{elements, save, clear}`: the fields of a card. What is `given` (`tag`, `driver`) has none. `save()` resolves to whether it was saved. */
export function cardFields(prefix, given = {}) {
  const tag = formField({
    id: `${prefix}-tag`,
    label: t("card.tag"),
    check: (text) => (CARD_TAG.test(text.trim()) ? { value: text.trim().toUpperCase() } : { flaw: t("card.tag_rule") }),
    maxlength: 36,
    class: "mono",
    spellcheck: "false",
    autocapitalize: "characters",
    value: given.tag ?? "",
  });
  const driver = formField({
    id: `${prefix}-driver`,
    label: t("card.driver"),
    check: (text) => needed(text, "card.driver_rule"),
    maxlength: 100,
    value: given.driver ?? "",
  });
  const expires = expiryField(prefix, "");
  const atOnce = atOnceField(prefix, false);
  let isAtOnceChosen = false;
  atOnce.input.addEventListener("change", () => (isAtOnceChosen = true));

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
        expires_ms:
          expires.input.value === ""
            ? kept?.expires_ms > now()
              ? kept.expires_ms
              : null
            : endOfDay(expires.input.value),
        parent: kept?.parent ?? null,
        copies: known?.copies,
        concurrent: atOnce.input.value === "several" || (!isAtOnceChosen && kept?.concurrent === true),
      };
      if (known !== undefined && !(await mayReplace(known.copies, card))) return false;
      await saveAndTell(card);
      return true;
    } catch (error) {
      (given.tag === undefined ? tag : driver).refuse(explain(error));
      return false;
    }
  }

  const elements = [
    given.tag === undefined && tag.element,
    given.driver === undefined && driver.element,
    expires.element,
    atOnce.element,
  ].filter(Boolean);
  return {
    elements,
    driver,
    save,
    clear: () => {
      isAtOnceChosen = false;
      for (const field of [tag, driver, expires, atOnce]) field.fill("");
    },
  };
}

/** Ask whose a refused card is, and save it. Resolves to whether it was saved. */
export async function registerCard(tag) {
  const { elements, driver, save } = cardFields("register", { tag });
  const names = h("div", { class: "card-drivers", role: "group", "aria-label": t("card.known_drivers") });
  let timer;

  async function suggest() {
    const typed = driver.input.value.trim();
    const { items } = await get("/v1/drivers", { q: typed, limit: SUGGESTED }).catch(() => ({ items: [] })); // the name can still be typed
    if (typed !== driver.input.value.trim()) return;
    setChildren(
      names,
      items.filter(({ blocked }) => !blocked).map(({ id }) => actionButton(id, () => driver.fill(id))),
    );
  }

  driver.input.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(suggest, TYPING_MS);
  });
  suggest();
  return Boolean(
    await askWithForm(
      t("card.register_of", { tag }),
      [elements[0], names, elements.slice(1)],
      t("card.register"),
      async () => (await save()) || null,
    ),
  );
}

/** Ask for a driver's new card, and save it. */
export function addCard(driver) {
  const { elements, save } = cardFields("add", { driver });
  return askWithForm(t("card.new"), elements, t("card.save"), async () => (await save()) || null);
}
