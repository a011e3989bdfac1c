// A table of cards, which blocks and deletes them.

import { h } from "preact";
import { address } from "../../core/address.js";
import { tellChange } from "../../core/everywhere.js";
import { date, joinFacts, quantity } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { missingError, toastError } from "../../core/problems.js";
import { refreshResponses } from "../../core/responses.js";
import { now } from "../../core/server_time.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { confirm } from "../../core/ui/dialog.js";
import { actionButton, linkTo, smallText } from "../../core/ui/elements.js";
import { useLongRead } from "../../core/ui/hooks.js";
import { icon, iconButton } from "../../core/ui/icons.js";
import { olderButton, Section, statusNote, tag, twoLines } from "../../core/ui/page_parts.js";
import { addCard, editCard, saveAndTell } from "./card_dialogs.js";
import { deleteCard, findCards } from "./cards.js";

export const POLL_MS = 10_000;
const PAGE = 100;
const MOST = 1_000;

function stateOf(card) {
  const { status, expires_ms: expiresMs } = card;
  const notes = [
    expiresMs !== null && t(expiresMs < now() ? "card.expired" : "card.until", { day: date(expiresMs) }),
    card.concurrent && t("card.concurrent"),
    card.differs && t("card.differs"),
    card.stations_behind > 0 && t("card.behind", { n: card.stations_behind }),
  ];
  const isActive = status === "ACCEPTED";
  const label =
    isActive && card.driver_blocked
      ? tag(t("card.driver_blocked"), "bad")
      : tag(t(`card.is.${status}`), isActive ? "good" : "bad");
  return twoLines(label, joinFacts(notes));
}

/** The cards that fit a filter: `q`, `tags` or `driver_id`. */
export function CardTable({ filter }) {
  const load = (count) => findCards({ ...filter, limit: Math.min(count * PAGE, MOST) });
  const list = useLongRead(["card list", filter], load, POLL_MS);
  const cards = list.data?.cards ?? [];
  const isOfDriver = "driver_id" in filter;
  const emptyKey = filter.q || filter.tags ? "card.no_match" : "card.empty";
  const table = h(DataTable, {
    label: t("card.list"),
    items: cards,
    state: list.state,
    columns: [
      tableColumn("card.column", (card) => h("span", { class: "mono" }, card.id_tag)),
      !isOfDriver && tableColumn("card.driver", (card) => linkTo(address("drivers", card.driver_id), card.driver_id)),
      tableColumn("card.state", stateOf, { wide: true }),
      { label: "", wide: true, cell: cardButtons },
    ],
    keyOf: (card) => card.id_tag,
    empty: t(isOfDriver ? "card.none_of_driver" : emptyKey),
  });
  const isCut = list.hasMore && cards.length >= MOST;
  const rest = isCut ? smallText(t("card.most", { shown: quantity(MOST) })) : olderButton(list, t("card.more"));
  return [statusNote(list), table, rest];
}

function cardButtons(card) {
  const { id_tag: number, status } = card;
  const isActive = status === "ACCEPTED";
  const act = (change) => () => changeCard(number, change).catch(toastError);
  const named = (key) => ({ "aria-label": t(key, { tag: number }) });
  const toggle = () => saveAndTell({ ...card, status: isActive ? "BLOCKED" : "ACCEPTED" }).catch(toastError);
  return h(
    "div",
    { class: "card-actions" },
    actionButton(h("span"), toggle, {
      role: "switch",
      class: "switch",
      "aria-checked": isActive,
      ...named("card.may"),
    }),
    iconButton("edit", t("card.edit"), act(editCard), named("card.edit_of")),
    iconButton("trash", t("card.delete"), act(remove), named("card.delete_of")),
  );
}

/** Open a question about a card as it is now: another operator may have changed it since it was shown. */
async function changeCard(number, change) {
  const { cards, missing } = await findCards({ tags: [number] });
  if (cards.length > 0) await change(cards[0]);
  else if (missing.length > 0) throw missingError(missing);
  else await refreshResponses();
}

async function remove(card) {
  const { id_tag: number, driver_id: driver } = card;
  if (await confirm(t("card.delete_ask", { tag: number, driver }), t("card.delete")))
    tellChange(t("card.deleted", { tag: number }), await deleteCard(card), true);
}

/** The section of a driver's cards. */
export function DriverCards({ name }) {
  const add = actionButton([icon("plus"), t("card.add")], () => addCard(name));
  return h(Section, { title: t("page.cards"), actions: add }, h(CardTable, { filter: { driver_id: name } }));
}
