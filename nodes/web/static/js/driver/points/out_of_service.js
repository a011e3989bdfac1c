// What drivers are told about a point that is out of service, or not for them: why, and which other points they can use.

import { h, setChildren, setText } from "../../core/dom.js";
import { t } from "../../core/i18n.js";
import { warningNote } from "../../core/icons.js";
import { mayUse } from "../../core/identity.js";
import { isUnusable, metresBetween, whyNotTheirs, whyOut } from "../../core/point_facts.js";
import { points } from "../../core/point_store.js";
import { shown } from "../../core/status.js";
import { drawRows } from "./point_list.js";

const OTHERS = 3;

const isUsable = (point) => mayUse(point) && !isUnusable(point);

/** Return `{element, draw}`: a warning, and the nearest points with the same connector; empty while the driver can use the point. */
export function outOfServiceNote() {
  const why = h("p", {});
  const others = h("ul", { class: "points" });
  const nearby = h("div", {}, h("h2", {}, t("out.others")), others);
  const warning = warningNote(why, { role: "alert" });
  const element = h("div", { class: "out-of-service" });
  return {
    element,
    draw(point) {
      if (isUsable(point)) {
        setChildren(element);
        return;
      }
      if (element.firstChild === null) setChildren(element, warning, nearby);
      setText(why, whyNotTheirs(point) || whyOut(point));
      const found = alternatives(point);
      nearby.hidden = found.length === 0;
      drawRows(others, found, { from: point.location });
    },
  };
}

function alternatives({ connector, location }) {
  const usable = points
    .all()
    .filter((each) => each.connector === connector && isUsable(each) && shown(each.status) !== "UNKNOWN");
  return usable
    .map((point) => ({ point, metres: metresBetween(location, point.location) }))
    .sort((a, b) => a.metres - b.metres)
    .slice(0, OTHERS)
    .map(({ point }) => point);
}
