// The power that a charging session gets at a site, why it is less than the point's, and the driver's needs.
// The page controls no car, so it only reads the limit: acknowledging one would free power that may still flow.

import { get } from "../core/api.js";
import { buttonRow, h, needsRedraw, setText, smallText } from "../core/dom.js";
import { moment, power } from "../core/format.js";
import { t, tOrNull } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { toast } from "../core/toast.js";
import { storeBooking } from "./bookings.js";
import { needsFields, needsText } from "./needs_fields.js";
import { requestButton } from "./request_buttons.js";

const READ_MS = 4_000; // neither lists nor events have the limit
const READ_NO_SITE_MS = 60_000;

/** Return `{element, draw}`. Call `draw(session, zone)` every second. */
export function sessionPower({ id }) {
  let limit = null;
  let latest = null; // arguments of the last `draw`
  let dueMs = 0;
  const amount = h("strong", {});
  const why = h("p", { class: "small" });
  const later = smallText();
  const stated = h("p", { class: "small" });
  const request = () => {
    const values = needs.read();
    return values === null
      ? t("needs.wrong")
      : { kind: "needs", method: "PUT", path: `/v1/sessions/${id}/needs`, body: { driver_id: driver(), ...values } };
  };
  const save = requestButton(t("save"), request, (answer) => {
    storeBooking("sessions", answer);
    toast(t("needs.saved"));
  });
  const needs = needsFields(`needs-${id}`, buttonRow(save.button), save.outcome);
  const element = h("div", { class: "share", hidden: true });
  const content = [
    h("div", { role: "status" }, amount, why),
    later,
    stated,
    h(
      "form",
      {
        onsubmit: (event) => event.preventDefault(),
        onkeydown: (event) => event.key === "Enter" && event.target.matches("input") && save.button.click(),
      },
      needs.element,
    ),
  ];

  async function read() {
    dueMs = Infinity;
    try {
      limit = (await get(`/v1/sessions/${id}`)).power ?? null;
      dueMs = Date.now() + (limit === null ? READ_NO_SITE_MS : READ_MS);
    } catch {
      dueMs = Date.now() + READ_MS; // the connection's state is shown elsewhere
    }
  }

  function draw(session, zone) {
    latest = [session, zone];
    if (dueMs <= Date.now() && !document.hidden) read().then(() => draw(...latest));
    element.hidden = limit === null;
    if (limit === null) return;
    if (element.firstChild === null) element.append(...content);
    const isUntold = limit.version === 0 && (session.station_id ?? null) === null;
    setText(
      amount,
      isUntold
        ? ""
        : limit.limit_w === 0
          ? t("power.none")
          : t(limit.reason === null ? "power.full" : "power.part", {
              power: power(limit.limit_w),
              most: power(session.max_power_w),
            }),
    );
    setText(why, isUntold ? t("power.untold") : (tOrNull(`power.${limit.reason}`) ?? ""));
    setText(
      later,
      limit.until_ms === null
        ? ""
        : t("power.later", { when: moment(limit.until_ms, zone), power: power(limit.then_w) }),
    );
    setText(stated, needsText(session, zone));
    const look = `${session.departure_ms} ${session.wanted_wh} ${zone}`;
    if (needsRedraw(needs.element, look)) needs.show(session, zone); // otherwise what the driver is typing stays
  }

  return { element, draw };
}
