// Operator's page of drivers' cards: those that stations have refused, a form for new ones, and all that are registered.

import { actionButton, buttonRow, h, linkTo, setChildren } from "../../core/dom.js";
import { endAll } from "../../core/emitter.js";
import { capital, moment } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { icon } from "../../core/icons.js";
import {
  address,
  dataTable,
  filterBar,
  pageHeader,
  poll,
  section,
  setQuery,
  tableColumn,
} from "../../core/page_parts.js";
import { cardFields, registerCard } from "./card_dialogs.js";
import { cardTable, POLL_MS } from "./card_list.js";
import { refusedCards } from "./cards.js";

const REFUSED_MOST = 8;

/** Show the page; returns a function that ends it. */
export function view(root, { query }) {
  let linked = query.card; // a link names one card, until the search is changed
  const search = filterBar(
    [{ name: "q", label: t("card.search"), type: "search", placeholder: t("card.search_hint") }],
    { q: linked ?? query.q },
    () => {
      linked = undefined;
      setQuery({ card: "" });
      cards.read();
    },
  );
  const cards = cardTable(() => (linked ? { tags: [linked.toUpperCase()] } : { q: search.values().q.slice(0, 100) }));
  const fields = cardFields("card");
  const save = h("button", { type: "submit", class: "primary" }, icon("plus"), t("card.save"));
  const form = h(
    "form",
    { class: "card card-form", novalidate: true, onsubmit: submit },
    fields.elements,
    buttonRow(save),
  );
  const refused = dataTable({
    label: t("card.refused"),
    key: (event) => event.id_tag,
    columns: [
      tableColumn("card.column", (event) => h("span", { class: "mono" }, event.id_tag)),
      tableColumn("card.why", (event) => tOrNull(`card.why.${event.code}`) ?? t("card.why.other")),
      tableColumn("card.station", (event) =>
        linkTo(address("stations", event.station_id, { node: event.node }), event.station_id),
      ),
      tableColumn("card.when", (event) => capital(moment(event.last_ms))),
      {
        label: "",
        wide: true,
        cell: ({ id_tag: tag, isKnown }) =>
          isKnown
            ? ""
            : h(
                "div",
                { class: "card-actions" },
                actionButton(t("card.register"), () => registerCard(tag).then(read), {
                  "aria-label": t("card.register_of", { tag }),
                }),
              ),
      },
    ],
  });
  const refusals = section(t("card.refused"), {}, refused.element);
  refusals.hidden = true;
  setChildren(
    root,
    pageHeader({ title: t("page.cards") }),
    refusals,
    section(t("card.new"), {}, form),
    section(t("card.list"), {}, search.element, cards.elements),
  );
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
  return endAll([cards.end, poll(read, POLL_MS)]);
}
