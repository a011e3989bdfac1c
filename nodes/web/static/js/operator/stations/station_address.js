// The address that is entered at a station, as it is reached from where this page was loaded.

import { apiUrl, get, rootPath } from "../../core/api.js";
import { h, setChildren, smallText } from "../../core/dom.js";
import { t } from "../../core/i18n.js";
import { nodes } from "../cluster.js";
import { copyRow } from "../copy_row.js";

const LOOPBACK = /^(localhost|127\..*|\[::1\]|0\.0\.0\.0)$/;
const asWebSocket = (url) => String(url).replace(/^http/, "ws");

/** Return `{url, isOwn}` for the stations of a node. `isOwn`: this server doesn't lead to it, so it is the node's own address. */
async function addressOf(node) {
  const known = nodes().find(({ id }) => id === node);
  if (location.pathname.startsWith(`${rootPath}ui`)) {
    if (known?.self) return { url: asWebSocket(apiUrl("/ocpp")), isOwn: false };
  } else if ((await get("/ocpp")).nodes.includes(node))
    return { url: asWebSocket(apiUrl(`/ocpp/${node}`)), isOwn: false };
  return { url: asWebSocket(`${known.url.replace(/\/$/, "")}/ocpp`), isOwn: true };
}

/** Return `{element, show(node, stationId)}`. */
export function stationAddress() {
  const element = h("div", { class: "station-address" });
  let found = { node: null };
  let shown = null;

  async function show(node, stationId) {
    const wanted = `${node} ${stationId}`;
    if (shown === wanted) return;
    shown = wanted;
    if (found.node !== node) found = { node, address: addressOf(node).catch(() => null) };
    const address = await found.address;
    if (shown !== wanted) return;
    if (address === null) [found, shown] = [{ node: null }, null];
    const { url, isOwn } = address ?? {};
    setChildren(
      element,
      address === null
        ? h("p", { class: "error" }, t("stations.no_address"))
        : [
            copyRow(t("stations.address"), url),
            stationId !== "" && copyRow(t("stations.address_whole"), `${url}/${encodeURIComponent(stationId)}`),
            isOwn && smallText(t("stations.address_own", { node })),
            LOOPBACK.test(new URL(url).hostname) && smallText(t("stations.address_local")),
          ],
    );
  }

  return { element, show };
}
