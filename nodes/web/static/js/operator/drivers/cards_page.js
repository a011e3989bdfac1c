// Operator's page of drivers' cards: those that stations have refused, a form for new ones, and all that are registered.

import { h } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { address, setQuery } from "../../core/address.js";
import { capital, moment } from "../../core/format.js";
import { t, tOrNull } from "../../core/i18n.js";
import { DataTable, tableColumn } from "../../core/ui/data_table.js";
import { actionButton, buttonRow, insteadOfDefault, linkTo } from "../../core/ui/elements.js";
import { filterBar, textFilter, useFilters } from "../../core/ui/filter_bar.js";
import { useFields } from "../../core/ui/form.js";
import { useRead } from "../../core/ui/hooks.js";
import { icon } from "../../core/ui/icons.js";
import { PageHeader, Section } from "../../core/ui/page_parts.js";
import { cardFields, registerCard, saveNewCard } from "./card_dialogs.js";
import { CardTable, POLL_MS } from "./card_list.js";
import { refusedCards } from "./cards.js";

const REFUSED_MOST = 8;

/** The page. */
export const View = ({ query }) => [
  h(PageHeader, { title: t("page.cards") }),
  h(RefusedCards),
  h(Section, { title: t("card.new") }, h(NewCardForm)),
  h(Section, { title: t("card.list") }, h(CardSearch, { query })),
];

/** The cards that stations have refused, if there are any. The table of cards says what has failed. */
function RefusedCards() {
  const events = useRead("refused cards", () => refusedCards(REFUSED_MOST), POLL_MS).data ?? [];
  const stationLink = ({ station_id: id, node }) => linkTo(address("stations", id, { node }), id);
  function registerButton({ id_tag: tag, isKnown }) {
    const button = actionButton(t("card.register"), () => registerCard(tag), {
      "aria-label": t("card.register_of", { tag }),
    });
    return !isKnown && h("div", { class: "card-actions" }, button);
  }
  const table = h(DataTable, {
    label: t("card.refused"),
    items: events,
    columns: [
      tableColumn("card.column", (event) => h("span", { class: "mono" }, event.id_tag)),
      tableColumn("card.why", (event) => tOrNull(`card.why.${event.code}`) ?? t("card.why.other")),
      tableColumn("card.station", stationLink),
      tableColumn("card.when", (event) => capital(moment(event.last_ms))),
      { label: "", wide: true, cell: registerButton },
    ],
    keyOf: (event) => event.id_tag,
  });
  return events.length > 0 && h(Section, { title: t("card.refused") }, table);
}

function NewCardForm() {
  const { form, elements } = useFields(cardFields("card"));
  const isSaving = useRef(false);
  async function save() {
    const values = !isSaving.current && form.read();
    if (!values) return;
    isSaving.current = true;
    if (await saveNewCard(values, form)) form.set({ tag: "", driver: "", expires: "", atOnce: undefined });
    isSaving.current = false;
  }
  const button = h("button", { type: "submit", class: "primary" }, icon("plus"), t("card.save"));
  return h(
    "form",
    { class: "card card-form", noValidate: true, onSubmit: insteadOfDefault(save) },
    elements,
    buttonRow(button),
  );
}

/** The registered cards. A link names one card, until the search is changed. */
function CardSearch({ query }) {
  const filters = useFilters({ q: query.card ?? query.q }, { q: "" });
  const { q } = filters.values;
  const isLinked = q !== "" && q === query.card;
  useLayoutEffect(() => {
    if (query.card && !isLinked) setQuery({ card: "" });
  }, [isLinked]);
  const search = textFilter(filters, "q", t("card.search"), { type: "search", placeholder: t("card.search_hint") });
  const filter = isLinked ? { tags: [q.toUpperCase()] } : { q: q.slice(0, 100) };
  return [filterBar(filters, search), h(CardTable, { filter })];
}
