// What a site's stations take, report and obey: in a dialog that checks them, and on a station's page.

import { call, get } from "../../core/api.js";
import { pause } from "../../core/backoff.js";
import { inform } from "../../core/dialog.js";
import { h, stack, statusText } from "../../core/dom.js";
import { t } from "../../core/i18n.js";
import { tag } from "../../core/page_parts.js";
import { nameOfPoint } from "../../core/point_store.js";
import { explain } from "../../core/problems.js";

const POLL_MS = 2_000;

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

/** Return what is known of a station's connectors in these sites. */
export async function findingsOfStation(stationId, siteIds) {
  const checks = await Promise.all(siteIds.map((id) => get(`/v1/sites/${id}/check`)));
  return checks.flatMap((check) => check.points.filter((point) => point.station_id === stationId).map(findings));
}

/** Check a site's stations, and show the findings as they come. */
export async function checkSite(site) {
  const status = statusText();
  const list = h("div", { class: "stack", tabindex: 0 });
  inform(`${t("check.title")}: ${site.name}`, stack(status, list));
  try {
    for (let method = "POST"; list.isConnected; method = "GET") {
      const { data } = await call(method, `/v1/sites/${site.id}/check`);
      status.textContent = t(data.is_running ? "check.running" : data.points.length > 0 ? "check.done" : "check.none");
      list.replaceChildren(...data.points.map(findings));
      if (!data.is_running) return;
      await pause(POLL_MS).done;
    }
  } catch (error) {
    status.textContent = explain(error);
  }
}
