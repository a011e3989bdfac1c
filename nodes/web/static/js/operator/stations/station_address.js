// The address that is entered at a station, as it is reached from where this page was loaded.

import { h } from "preact";
import { apiUrl, get, rootPath } from "../../core/api.js";
import { t } from "../../core/i18n.js";
import { smallText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { CopyRow } from "../parts/copy_row.js";
import { useNodes } from "../parts/nodes.js";

const LOOPBACK = /^(localhost|127\..*|\[::1\]|0\.0\.0\.0)$/;
const asWebSocket = (url) => String(url).replace(/^http/, "ws");

/** Return `{url, isOwn}` for the stations of a node. `isOwn`: this server doesn't lead to it, so it is the node's own address. */
async function addressOf({ id, self, url }) {
  const isPageOfNode = location.pathname.startsWith(`${rootPath}ui`);
  if (isPageOfNode && self) return { url: asWebSocket(apiUrl("/ocpp")), isOwn: false };
  if (!isPageOfNode && (await get("/ocpp")).nodes.includes(id))
    return { url: asWebSocket(apiUrl(`/ocpp/${id}`)), isOwn: false };
  return { url: asWebSocket(`${url.replace(/\/$/, "")}/ocpp`), isOwn: true };
}

/** The address for the stations of a node, and with a `stationId` also that station's whole address. */
export function StationAddress({ node, stationId }) {
  const known = useNodes().all.find(({ id }) => id === node);
  const { data, error } = useRead(["station address", node, known?.url], () => addressOf(known));
  const rows = data && [
    h(CopyRow, { label: t("stations.address"), text: data.url }),
    stationId &&
      h(CopyRow, { label: t("stations.address_whole"), text: `${data.url}/${encodeURIComponent(stationId)}` }),
    data.isOwn && smallText(t("stations.address_own", { node })),
    LOOPBACK.test(new URL(data.url).hostname) && smallText(t("stations.address_local")),
  ];
  return h(
    "div",
    { class: "station-address" },
    rows ?? (error && h("p", { class: "error" }, t("stations.no_address"))),
  );
}
