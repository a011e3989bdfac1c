// A table of cards, which blocks and deletes them.

import { addCard, saveAndTell } from "./card_dialogs.js";
import { deleteCard, findCards } from "./cards.js";
import { confirm } from "./dialog.js";
import { h, setChildren, setText } from "./dom.js";
import { quantity } from "./format.js";
import { language, t } from "./i18n.js";
import { icon } from "./icons.js";
import { address, dataTable, olderButton, poll, section, statusNote, tag, twoLines } from "./page_parts.js";
import { explain } from "./problems.js";
import { now } from "./server_time.js";
import { toast } from "./toast.js";

export const POLL_MS = 10_000;
const PAGE = 100;
const MOST = 1_000;

function stateOf(card) {
  const isActive = card.status === "ACCEPTED";
  const until = card.expires_ms === null ? null : t(card.expires_ms < now() ? "card.expired" : "card.until", { day: new Date(card.expires_ms).toLocaleDateString(language(), { dateStyle: "medium" }) });
  const notes = [until, card.concurrent && t("card.concurrent"), card.differs && t("card.differs"), card.stations_behind > 0 && t("card.behind", { n: card.stations_behind })];
  const label = isActive && card.driver_blocked ? tag(t("card.driver_blocked"), "bad") : tag(t(`card.is.${card.status}`), isActive ? "good" : "bad");
  return twoLines(label, notes.filter(Boolean).join(" · "));
}

/** Return `{elements, read}`. `read()` shows the cards that fit `filter()`: `q` or `driver_id`. */
export function cardTable(filter) {
  const isOfDriver = "driver_id" in filter();
  let limit = PAGE;
  let reads = 0;
  const note = statusNote();
  const empty = h("p", { class: "empty" });
  const cut = h("p", { class: "soft small", hidden: true }, t("card.most", { shown: quantity(MOST) }));
  const more = olderButton(() => read((limit += PAGE)), t("card.more"));
  const columns = [
    { label: t("card.column"), cell: (card) => h("span", { class: "mono" }, card.id_tag) },
    !isOfDriver && { label: t("card.driver"), cell: (card) => h("a", { href: address("drivers", card.driver_id) }, card.driver_id) },
    { label: t("card.state"), wide: true, cell: stateOf },
    { label: "", wide: true, cell: actionsOf },
  ];
  const table = dataTable({ label: t("card.list"), columns: columns.filter(Boolean), key: (card) => card.id_tag, empty });

  function actionsOf({ id_tag: number, status }) {
    const isActive = status === "ACCEPTED";
    const act = (change) => () => changeCard(number, change);
    const toggle = h("button", { type: "button", role: "switch", class: "switch", "aria-checked": String(isActive), "aria-label": t("card.may", { tag: number }), dataset: { tag: number }, onclick: act((card) => saveAndTell({ ...card, status: isActive ? "BLOCKED" : "ACCEPTED" })) }, h("span", {}));
    return h("div", { class: "card-actions" }, toggle, h("button", { type: "button", class: "small", title: t("card.delete"), "aria-label": t("card.delete_of", { tag: number }), onclick: act(remove) }, icon("trash")));
  }

  /** Change the card as it is now: another operator may have changed it since it was shown. */
  async function changeCard(number, change) {
    try {
      const [card] = (await findCards({ tags: [number] })).cards;
      if (card !== undefined) await change(card);
    } catch (error) {
      toast(explain(error), "bad");
    }
    await read();
    if (document.activeElement === document.body) table.element.querySelector(`[data-tag="${CSS.escape(number)}"]`)?.focus();
  }

  async function remove({ id_tag: number, driver_id: driver }) {
    if (!(await confirm(t("card.delete_ask", { tag: number, driver }), t("card.delete"), t("cancel")))) return;
    const missing = await deleteCard(number);
    toast(t("card.deleted", { tag: number }));
    if (missing.length > 0) toast(t("card.not_deleted", { nodes: missing.join(", ") }), "bad");
  }

  async function read() {
    const turn = ++reads;
    try {
      const { cards, hasMore, missing } = await findCards({ ...filter(), limit: Math.min(limit, MOST) });
      if (turn !== reads) return;
      setText(empty, t(isOfDriver ? "card.none_of_driver" : filter().q ? "card.no_match" : "card.empty"));
      table.show(cards);
      note.missing(missing);
      more.hidden = !hasMore || limit >= MOST;
      cut.hidden = !hasMore || limit < MOST;
    } catch (error) {
      if (turn === reads) note.failed(error);
    }
  }

  return { elements: [note.element, table.element, more, cut], read };
}

/** Fill `root` with the section of a driver's cards. Returns `{read, end}`. */
export function driverCards(root, driver) {
  const { elements, read } = cardTable(() => ({ driver_id: driver }));
  const add = h("button", { type: "button", onclick: () => addCard(driver).then(read) }, icon("plus"), t("card.add"));
  setChildren(root, section(t("page.cards"), { actions: [add] }, elements));
  return { read, end: poll(read, POLL_MS) };
}
