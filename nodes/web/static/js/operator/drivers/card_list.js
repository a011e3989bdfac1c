// A table of cards, which blocks and deletes them.

import { confirm } from "../../core/dialog.js";
import { actionButton, emptyText, h, linkTo, setChildren, setText } from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { tellChange } from "../../core/everywhere.js";
import { joinFacts, quantity } from "../../core/format.js";
import { language, t } from "../../core/i18n.js";
import { icon, iconButton } from "../../core/icons.js";
import { listReader } from "../../core/list_reader.js";
import {
  address,
  dataTable,
  olderButton,
  poll,
  section,
  statusNote,
  tableColumn,
  tag,
  twoLines,
} from "../../core/page_parts.js";
import { missingError, toastError } from "../../core/problems.js";
import { now } from "../../core/server_time.js";
import { addCard, editCard, saveAndTell } from "./card_dialogs.js";
import { deleteCard, findCards } from "./cards.js";

export const POLL_MS = 10_000;
const PAGE = 100;
const MOST = 1_000;

function stateOf(card) {
  const isActive = card.status === "ACCEPTED";
  const until =
    card.expires_ms === null
      ? null
      : t(card.expires_ms < now() ? "card.expired" : "card.until", {
          day: new Date(card.expires_ms).toLocaleDateString(language(), { dateStyle: "medium" }),
        });
  const notes = [
    until,
    card.concurrent && t("card.concurrent"),
    card.differs && t("card.differs"),
    card.stations_behind > 0 && t("card.behind", { n: card.stations_behind }),
  ];
  const label =
    isActive && card.driver_blocked
      ? tag(t("card.driver_blocked"), "bad")
      : tag(t(`card.is.${card.status}`), isActive ? "good" : "bad");
  return twoLines(label, joinFacts(notes));
}

/** Return `{elements, read, end}`. `read()` shows the cards that fit `filter()`: `q`, `tags` or `driver_id`. */
export function cardTable(filter) {
  const isOfDriver = "driver_id" in filter();
  let limit = PAGE;
  const note = statusNote();
  const empty = emptyText();
  const cut = h("p", { class: "soft small", hidden: true }, t("card.most", { shown: quantity(MOST) }));
  const more = olderButton(() => {
    limit += PAGE;
    return read();
  }, t("card.more"));
  const columns = [
    tableColumn("card.column", (card) => h("span", { class: "mono" }, card.id_tag)),
    !isOfDriver && tableColumn("card.driver", (card) => linkTo(address("drivers", card.driver_id), card.driver_id)),
    tableColumn("card.state", stateOf, { wide: true }),
    { label: "", wide: true, cell: actionsOf },
  ];
  const table = dataTable({
    label: t("card.list"),
    columns: columns.filter(Boolean),
    key: (card) => card.id_tag,
    empty,
  });

  function actionsOf({ id_tag: number, status }) {
    const isActive = status === "ACCEPTED";
    const act = (change) => () => changeCard(number, change);
    const toggle = actionButton(
      h("span", {}),
      act((card) => saveAndTell({ ...card, status: isActive ? "BLOCKED" : "ACCEPTED" })),
      {
        role: "switch",
        class: "switch",
        "aria-checked": String(isActive),
        "aria-label": t("card.may", { tag: number }),
        dataset: { tag: number },
      },
    );
    return h(
      "div",
      { class: "card-actions" },
      toggle,
      iconButton("edit", t("card.edit"), act(editCard), { "aria-label": t("card.edit_of", { tag: number }) }),
      iconButton("trash", t("card.delete"), act(remove), { "aria-label": t("card.delete_of", { tag: number }) }),
    );
  }

  /** Change the card as it is now: another operator may have changed it since it was shown. */
  async function changeCard(number, change) {
    try {
      const { cards, missing } = await findCards({ tags: [number] });
      if (cards.length > 0) await change(cards[0]);
      else if (missing.length > 0) throw missingError(missing);
    } catch (error) {
      toastError(error);
    }
    await read();
    if (document.activeElement === document.body)
      table.element.querySelector(`[data-tag="${CSS.escape(number)}"]`)?.focus();
  }

  async function remove({ id_tag: number, driver_id: driver }) {
    if (!(await confirm(t("card.delete_ask", { tag: number, driver }), t("card.delete")))) return;
    tellChange(t("card.deleted", { tag: number }), await deleteCard(number), true);
  }

  function show(list, state) {
    setText(
      empty,
      t(isOfDriver ? "card.none_of_driver" : filter().q || filter().tags ? "card.no_match" : "card.empty"),
    );
    table.show(list?.cards ?? [], state);
    more.hidden = !list?.hasMore || limit >= MOST;
    cut.hidden = !list?.hasMore || limit < MOST;
  }

  const load = () => findCards({ ...filter(), limit: Math.min(limit, MOST) });
  const { read, end } = listReader({ key: filter, load, show, note });
  return { elements: [note.element, table.element, more, cut], read, end };
}

/** Fill `root` with the section of a driver's cards. Returns `{read, end}`. */
export function driverCards(root, driver) {
  const { elements, read, end } = cardTable(() => ({ driver_id: driver }));
  const add = actionButton([icon("plus"), t("card.add")], () => addCard(driver).then(read));
  setChildren(root, section(t("page.cards"), { actions: [add] }, elements));
  return { read, end: endAll([end, poll(read, POLL_MS)]) };
}
