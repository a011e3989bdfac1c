// Operator's page of drivers' cards.

import { cardList } from "./card_list.js";
import { down, followNodes, present } from "./cluster.js";
import { setChildren } from "./dom.js";
import { t } from "./i18n.js";
import { pageHeader } from "./page_parts.js";

/** Show the page; returns a function that ends it. */
export function view(root) {
  const cards = cardList({ present, down });
  setChildren(root, pageHeader({ title: t("page.cards") }), cards.element);
  return followNodes(cards.read);
}
