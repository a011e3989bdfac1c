// Operator's list of the cards with which drivers charge at stations, and a form for new ones.

import { confirm } from "./dialog.js";
import { h, keyed, setProp, setText } from "./dom.js";
import { formField } from "./form_field.js";
import { day } from "./format.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { mayManage } from "./identity.js";
import { explain } from "./problems.js";
import { now } from "./server_time.js";
import { CARD_TAG, deleteCard, readCards, saveCard } from "./stations.js";
import { toast } from "./toast.js";

const MOST = 100;

/** Return `{element, read, cards}`. `read()` reads the cards of all nodes that are `present()`; `cards()` returns them. `down()` names
 * nodes that have crashed. */
export function cardList({ present, down }) {
  let cards = [];
  const list = h("ul", { class: "card rfid" });
  const note = h("p", { class: "soft small", role: "status" });
  const filled = (flaw) => (text) => (text.trim() === "" ? { flaw: t(flaw) } : { value: text.trim() });
  const fields = {
    tag: formField({ id: "card-tag", label: t("card.tag"), check: (text) => (CARD_TAG.test(text.trim()) ? { value: text.trim() } : { flaw: t("card.tag_rule") }), maxlength: 36, class: "mono", spellcheck: "false", autocapitalize: "characters", oninput: draw }),
    driver: formField({ id: "card-driver", label: t("card.driver"), check: filled("card.driver_rule"), maxlength: 100 }),
    expires: formField({ id: "card-expires", label: t("card.expires"), type: "date" }),
    atOnce: formField({ id: "card-at-once", label: t("card.at_once"), options: [["", t("card.one")], ["several", t("card.several")]] }),
  };
  const form = h("form", { class: "card new-point", novalidate: true, onsubmit: submit }, h("div", { class: "fields" }, Object.values(fields).map((each) => each.element)), h("div", { class: "buttons" }, h("button", { type: "submit", class: "primary" }, icon("plus"), t("card.save"))));
  const element = h("section", { "aria-labelledby": "op-cards" }, h("h2", { id: "op-cards" }, t("card.title")), list, note, form);

  async function submit(event) {
    event.preventDefault();
    const { tag, driver, expires, atOnce } = Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, field.read()]));
    if (tag.flaw ?? driver.flaw) return;
    const expiresMs = expires.value === "" ? null : new Date(`${expires.value}T23:59:59`).getTime();
    if (await save({ id_tag: tag.value, driver_id: driver.value, status: "ACCEPTED", expires_ms: expiresMs, parent: null, concurrent: atOnce.value === "several" })) {
      for (const field of Object.values(fields)) field.fill("");
      draw();
    }
  }

  async function save(card) {
    try {
      const saved = await saveCard(present().filter(mayManage), card);
      toast(t(saved.status === "ACCEPTED" ? "card.accepted" : "card.blocked", { tag: saved.id_tag, driver: saved.driver_id }));
      if (down().length > 0) toast(t("card.missed", { nodes: down().join(", ") }), "bad");
      return true;
    } catch (error) {
      toast(explain(error), "bad");
      return false;
    } finally {
      await read();
    }
  }

  async function remove(card) {
    if (!(await confirm(t("card.delete_ask", { tag: card.id_tag, driver: card.driver_id }), t("card.delete"), t("cancel")))) return;
    try {
      await deleteCard(present().filter(mayManage), card);
      toast(t("card.deleted", { tag: card.id_tag }));
      if (down().length > 0) toast(t("card.not_deleted", { nodes: down().join(", ") }), "bad");
    } catch (error) {
      toast(explain(error), "bad");
    }
    await read();
  }

  async function read() {
    try {
      cards = await readCards(present().filter(mayManage));
      draw();
    } catch {
      // no node responds, which the page shows elsewhere
    }
  }

  function draw() {
    const typed = fields.tag.input.value.trim().toUpperCase();
    const found = cards.filter(({ id_tag: tag }) => tag.startsWith(typed));
    list.hidden = found.length === 0;
    setText(note, cards.length === 0 ? t("card.empty") : found.length > MOST ? t("card.most", { shown: MOST }) : "");
    keyed(list, found.slice(0, MOST), ({ id_tag: tag }) => tag, newRow, fillRow);
  }

  function newRow() {
    const toggle = h("button", { type: "button", role: "switch", class: "switch", onclick: () => save({ ...row.card, status: row.card.status === "ACCEPTED" ? "BLOCKED" : "ACCEPTED" }) }, h("span", {}));
    const bin = h("button", { type: "button", class: "small", title: t("card.delete"), onclick: () => remove(row.card) }, icon("trash"));
    const row = h("li", {}, h("span", { class: "what" }, h("strong", { class: "mono" }), h("small", { class: "soft" })), toggle, bin);
    return row;
  }

  function fillRow(row, card) {
    row.card = card;
    const [what, toggle, bin] = row.children;
    setText(what.firstChild, card.id_tag);
    const until = card.expires_ms === null ? null : t(card.expires_ms < now() ? "card.expired" : "card.until", { day: day(card.expires_ms, now()) });
    setText(what.lastChild, [card.driver_id, until, card.concurrent && t("card.concurrent")].filter(Boolean).join(" · "));
    setProp(toggle, "aria-checked", String(card.status === "ACCEPTED"));
    setProp(toggle, "aria-label", t("card.may", { tag: card.id_tag }));
    setProp(bin, "aria-label", t("card.delete_of", { tag: card.id_tag }));
  }

  return { element, read, cards: () => cards };
}
