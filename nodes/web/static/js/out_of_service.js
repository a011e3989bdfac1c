// What drivers are told about a point that is out of service: why, and which other points they can use.

import { h, setChildren, setText } from "./dom.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { drawRows, metresBetween } from "./point_list.js";
import { points } from "./point_store.js";
import { isOutOfService, shown } from "./status.js";

const OTHERS = 3;

/** Whether nobody can charge at a point now, because of the point or of its station. */
export const isUnusable = ({ status }) => isOutOfService(status) || status === "UNAVAILABLE";

/** Return why a point is unusable. `fault`: the operator's description, or null. */
export function whyOut({ status, fault = null, station_state: stationState = null, retired_ms: retiredMs }) {
  if (retiredMs) return t("out.retired");
  if (status === "UNAVAILABLE" && stationState === "OFFLINE") return t("out.offline");
  return shown(status) === "OUTOFORDER" && fault ? t("out.fault", { fault }) : t(`out.${shown(status)}`);
}

/** Return `{element, draw}`: a warning, and the nearest points with the same connector; empty while the point is in service. */
export function outOfServiceNote() {
  const why = h("p", {});
  const others = h("ul", { class: "points" });
  const nearby = h("div", {}, h("h2", {}, t("out.others")), others);
  const warning = h("div", { class: "note bad", role: "alert" }, icon("warn"), why);
  const element = h("div", { class: "out-of-service" });
  return {
    element,
    draw(point) {
      if (!isUnusable(point)) {
        setChildren(element);
        return;
      }
      if (element.firstChild === null) setChildren(element, warning, nearby);
      setText(why, whyOut(point));
      const found = alternatives(point);
      nearby.hidden = found.length === 0;
      drawRows(others, found, { from: point.location });
    },
  };
}

function alternatives({ connector, location }) {
  const usable = [...points.all()].filter((each) => each.connector === connector && !isUnusable(each) && shown(each.status) !== "UNKNOWN");
  return usable.map((point) => ({ point, metres: metresBetween(location, point.location) })).sort((a, b) => a.metres - b.metres).slice(0, OTHERS).map(({ point }) => point);
}
