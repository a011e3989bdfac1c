// Operator's page of charging stations.

import { down, followNodes, present } from "./cluster.js";
import { setChildren } from "./dom.js";
import { t } from "./i18n.js";
import { mayManage } from "./identity.js";
import { pageHeader } from "./page_parts.js";
import { onPoints } from "./point_store.js";
import { stationList } from "./station_list.js";
import { readCards } from "./stations.js";

/** Show the page; returns a function that ends it. */
export function view(root) {
  let cards = null;
  const stations = stationList({ cards: () => cards ?? [], down });
  setChildren(root, pageHeader({ title: t("page.stations") }), stations.element);
  async function read() {
    cards ??= await readCards(present().filter(mayManage)).catch(() => null);
    stations.read(present());
  }
  const ends = [onPoints(stations.draw), followNodes(read)];
  return () => ends.forEach((end) => end());
}
