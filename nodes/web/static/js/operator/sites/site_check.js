// What a site's stations take, report and obey: in a dialog that checks them, and on a station's page.

import { h } from "preact";
import { call, get } from "../../core/api.js";
import { t } from "../../core/i18n.js";
import { nameOfPoint } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";
import { inform } from "../../core/ui/dialog.js";
import { stack, statusText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { tag } from "../../core/ui/page_parts.js";

const POLL_MS = 2_000;
const STATION_POLL_MS = 5_000;

const pathOf = (siteId) => `/v1/sites/${siteId}/check`;

/** The node's own texts are English. */
function findings(point) {
  const rows = [
    ...["profile", "readings", "cut", "offline"].map((name) => [name, point[name]]),
    ...point.advice.map((text) => ["advice", text]),
  ];
  const title = h(
    "p",
    { class: "line" },
    h("strong", {}, `${nameOfPoint(point.point_id)} (${point.station_id})`),
    point.is_verified ? tag(t("check.verified"), "good") : tag(t("check.unverified"), "warn"),
  );
  return h(
    "section",
    { class: "findings" },
    title,
    h(
      "dl",
      { class: "small" },
      rows.flatMap(([name, text]) => [h("dt", { class: "soft" }, t(`check.${name}`)), h("dd", { lang: "en" }, text)]),
    ),
  );
}

/** What is known of a station's connectors in these sites. The page says if the node is gone. */
export function StationFindings({ stationId, siteIds }) {
  const load = () => Promise.all(siteIds.map((id) => get(pathOf(id))));
  const checks = useRead(["checks", siteIds], load, STATION_POLL_MS).data ?? [];
  const own = checks.flatMap((check) => check.points).filter((point) => point.station_id === stationId);
  return stack(own.map(findings));
}

/** Check a site's stations, and show the findings as they come. */
export function checkSite(site) {
  const begun = call("POST", pathOf(site.id));
  return inform(`${t("check.title")}: ${site.name}`, () => h(CheckProgress, { siteId: site.id, begun }));
}

function CheckProgress({ siteId, begun }) {
  const { data, error } = useRead(["check", siteId], () => begun.then(() => get(pathOf(siteId))), POLL_MS);
  const endKey = data?.points.length > 0 ? "check.done" : "check.none";
  const status = error ? explain(error) : data && t(data.is_running ? "check.running" : endKey);
  return stack(statusText(status), h("div", { class: "stack", tabindex: 0 }, data?.points.map(findings)));
}
