// Notice on every page that the driver's car has stopped charging, and when its idle fee begins.

import { bookings, isOver, onBookings } from "./bookings.js";
import { h, setText } from "./dom.js";
import { moment } from "./format.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { points } from "./point_store.js";
import { now } from "./server_time.js";
import { zoneOf } from "./zones.js";

const REDRAW_MS = 5_000; // the fee begins without an event

/** Return `{element, end}`. */
export function idleNotice() {
  const text = h("p", {});
  const element = h("div", { class: "notice idle", hidden: true, role: "alert" }, icon("clock"), text);

  function draw() {
    const idle = bookings("sessions").filter((item) => !isOver(item) && Number.isFinite(item.idle_fee_from_ms));
    element.hidden = idle.length === 0;
    setText(text, idle.map(warning).join(" "));
  }

  const unsubscribe = onBookings(draw);
  const timer = setInterval(draw, REDRAW_MS);
  draw();
  return {
    element,
    end() {
      clearInterval(timer);
      unsubscribe();
    },
  };
}

function warning({ point_id: id, idle_fee_from_ms: fromMs }) {
  const point = points.get(id);
  return t(fromMs > now() ? "idle.soon" : "idle.running", { name: point?.name ?? id, when: moment(fromMs, now(), zoneOf(point)) });
}
