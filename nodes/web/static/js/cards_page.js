// Operator's page of drivers' cards: those that stations have refused, a form for new ones, and all that are registered.

import { cardFields, registerCard } from "./card_dialogs.js";
import { cardTable, POLL_MS } from "./card_list.js";
import { refusedCards } from "./cards.js";
import { h, setChildren } from "./dom.js";
import { capital, moment } from "./format.js";
import { t, tOrNull } from "./i18n.js";
import { icon } from "./icons.js";
import { address, dataTable, filterBar, pageHeader, poll, section } from "./page_parts.js";
import { now } from "./server_time.js";

const REFUSED_MOST = 8;

/** Show the page; returns a function that ends it. */
export function view(root, { query }) {
  const search = filterBar([{ name: "q", label: t("card.search"), type: "search", placeholder: t("card.search_hint") }], query, () => cards.read());
  const cards = cardTable(() => ({ q: search.values().q.slice(0, 100) }));
  const fields = cardFields("card");
  const save = h("button", { type: "submit", class: "primary" }, icon("plus"), t("card.save"));
  const form = h("form", { class: "card card-form", novalidate: true, onsubmit: submit }, fields.elements, h("div", { class: "buttons" }, save));
  const refused = dataTable({
    label: t("card.refused"),
    key: (event) => event.id_tag,
    columns: [
      { label: t("card.column"), cell: (event) => h("span", { class: "mono" }, event.id_tag) },
      { label: t("card.why"), cell: (event) => tOrNull(`card.why.${event.code}`) ?? t("card.why.other") },
      { label: t("card.station"), cell: (event) => h("a", { href: address("stations", event.station_id, { node: event.node }) }, event.station_id) },
      { label: t("card.when"), cell: (event) => capital(moment(event.last_ms, now())) },
      { label: "", wide: true, cell: ({ id_tag: tag, isKnown }) => (isKnown ? "" : h("div", { class: "card-actions" }, h("button", { type: "button", "aria-label": t("card.register_of", { tag }), onclick: () => registerCard(tag).then(read) }, t("card.register")))) },
    ],
  });
  const refusals = section(t("card.refused"), {}, refused.element);
  refusals.hidden = true;
  setChildren(root, pageHeader({ title: t("page.cards") }), refusals, section(t("card.new"), {}, form), section(t("card.list"), {}, search.element, cards.elements));
  let isSaving = false;

  async function submit(event) {
    event.preventDefault();
    if (isSaving) return;
    isSaving = true;
    if (await fields.save()) fields.clear();
    isSaving = false;
    await read();
  }

  async function readRefused() {
    const events = await refusedCards(REFUSED_MOST).catch(() => null); // the table of cards says what has failed
    if (events === null) return;
    refused.show(events);
    refusals.hidden = events.length === 0;
  }

  const read = () => Promise.all([cards.read(), readRefused()]);
  return poll(read, POLL_MS);
}
