// Card of a running charging session: energy, cost, time left, power and state of charge.

import { h } from "preact";
import { useState } from "preact/hooks";
import { readEnergy } from "../core/amounts.js";
import { useBookedLine } from "../core/estimate.js";
import { ago, clock, countdown, energy, money, power, rate } from "../core/format.js";
import { t } from "../core/i18n.js";
import { driver, identity } from "../core/identity.js";
import { ifVersion } from "../core/if_unchanged.js";
import { nameOfPoint, zoneAt } from "../core/point_store.js";
import { presentValues } from "../core/readings.js";
import { now } from "../core/server_time.js";
import {
  buttonRow,
  cardBody,
  definition,
  disclosure,
  insteadOfDefault,
  labelled,
  linkTo,
  smallText,
} from "../core/ui/elements.js";
import { useClock, useGet, useOnChange } from "../core/ui/hooks.js";
import { bookings } from "./bookings.js";
import { moveButton } from "./move_dialog.js";
import { useRequestButton } from "./request_buttons.js";
import { PowerShare } from "./session_power.js";

const RING = 2 * Math.PI * 52;
const COST_MS = 10_000; // between two reads of a cost that may rise with time alone
const LIMIT_MS = 60_000; // between two checks whether a site has begun to limit the power
const READINGS_MS = 10_000; // neither lists nor events have the power and the state of charge

export function SessionCard({ session }) {
  useClock(1000);
  const name = nameOfPoint(session.point_id);
  const reservation = bookings("reservations").find(({ id }) => id === session.reservation_id);
  const tariff = useBookedLine(session);
  // Lists have no limit of power, and only the cost at the last report. So the session is also read by itself.
  const details = useGet(`/v1/sessions/${session.id}`, {}, session.tariff_id ? COST_MS : LIMIT_MS);
  useOnChange(session.tariff_id && String(session.witness), details.refresh);
  const priced = String(details.data?.witness) === String(session.witness) ? details.data : session;
  const { readingForm, stop } = useMeter(session, reservation);
  const content = cardBody(
    h("h3", {}, linkTo(`#/point/${session.point_id}`, name)),
    h(Figures, { session, costMinor: priced.cost_minor, endMs: reservation?.end_ms }),
    session.tariff_id && smallText(tariff),
    smallText(meteredText(session)),
    details.data?.power && h(PowerShare, { session, firstLimit: details.data.power }),
    identity.reportsEnergy && !session.station_id && readingForm, // nodes ignore other readings than a station's
    buttonRow(reservation && moveButton("mine.extend", { ...reservation, status: "ACTIVE" }), stop.button),
    stop.outcome,
  );
  const props = { class: "card charge", "data-key": session.id, "aria-label": `${name}: ${t("status.CHARGING")}` };
  return h("article", props, h(Dial, { session, endMs: reservation?.end_ms }), content);
}

/** The energy, in a ring that shows how much of the reserved time is over. */
function Dial({ session, endMs }) {
  const elapsed = (now() - session.started_ms) / Math.max(1, endMs - session.started_ms);
  const part = endMs === undefined ? 0 : Math.min(1, Math.max(0.01, elapsed));
  const ring = h(
    "svg",
    { viewBox: "-60 -60 120 120", "aria-hidden": "true" },
    h("circle", { r: 52, class: "ring-track" }),
    h("circle", { r: 52, class: "ring-value", transform: "rotate(-90)", "stroke-dasharray": `${part * RING} ${RING}` }),
  );
  const amount = h("strong", { class: "big" }, energy(session.energy_wh).replace(/\s*kWh$/, ""));
  return h("div", { class: "dial" }, ring, h("div", {}, amount, h("small", {}, "kWh")));
}

function Figures({ session, costMinor, endMs }) {
  const { data: measured } = useGet(session.station_id && `/v1/sessions/${session.id}/readings`, {}, READINGS_MS);
  const { powerW, soc } = presentValues(session.started_ms, measured?.readings ?? [], measured?.is_suspended);
  const figure = (name, value) => definition(t(`charge.${name}`), value);
  return h(
    "dl",
    { class: "figures" },
    figure("cost", money(costMinor, session.currency)),
    !session.tariff_id && figure("price", rate(session.price_per_kwh_minor, session.currency)),
    figure("left", endMs === undefined ? "–" : countdown(endMs - now())),
    powerW === undefined ? figure("power", meanPower(session)) : figure("power_now", power(powerW)),
    soc !== undefined && figure("soc", `${soc} %`),
  );
}

/** Return the mean power until the last reading; before the first reading, the point's limit. */
function meanPower(session) {
  const hours = ((session.metered_ms ?? 0) - session.started_ms) / 3_600_000;
  return hours > 0 ? power(Math.round(session.energy_wh / hours / 100) * 100) : `≤ ${power(session.max_power_w)}`;
}

/** Return when, and by which station, the energy was last measured. */
function meteredText(session) {
  const values = {
    station: session.station_id,
    when: clock(session.started_ms, zoneAt(session.point_id)),
    ago: ago(now() - session.metered_ms),
  };
  const last = t(
    `charge.${session.metered_ms === null ? "since" : "metered"}${session.station_id ? "_by" : ""}`,
    values,
  );
  if (!session.implausible_wh) return last;
  return `${last}. ${t("charge.implausible", { energy: energy(session.implausible_wh) })}`;
}

/**
 * Return a session's reservation as the start left it, for a page that hasn't read the reservation yet.
 *
 * A reservation's version is the number of the point's last event that changed the reservation. The start is such an event,
 * and a session's id is `POINT.sEPOCH-NUMBER` with the start's number (`nodes/domain/ids.py`). Any later change, such as an
 * extension, has a higher number. The node then refuses the stop, and the driver is asked again.
 */
function reservationAtStart(session) {
  const startNumber = Number(session.id.split("-").at(-1));
  return { id: session.reservation_id, status: "ACTIVE", version: startNumber };
}

/** Return the form in which the driver reports a meter reading, and the button `stop`, which sends a typed reading too. */
function useMeter(session, reservation) {
  const [typed, setTyped] = useState("");
  const [isInvalid, setInvalid] = useState(false);
  const requestOf = (kind, more = {}) => ({
    kind,
    method: "POST",
    path: `/v1/sessions/${session.id}/${kind}`,
    body: { driver_id: driver(), ...more },
  });

  /** Return the request with the typed reading, or an error text. */
  function withReading(kind) {
    const { value, flaw } = readEnergy(typed);
    setInvalid(flaw !== undefined);
    return flaw ?? requestOf(kind, { energy_wh: value });
  }

  /** Each reading changes a session, so a stop names the version of the session's reservation. */
  function stopRequest(seen = reservation ?? reservationAtStart(session)) {
    const request = typed.trim() === "" ? requestOf("stop") : withReading("stop");
    return typeof request === "string"
      ? request
      : { ...request, path: ifVersion(request.path, seen.version), before: seen };
  }

  const report = useRequestButton(t("charge.report"), {
    request: () => withReading("meter"),
    onDone: () => setTyped(""),
  });
  const stop = useRequestButton(t("charge.stop"), {
    look: "danger",
    request: stopRequest,
    question: () => [t("charge.stop_ask"), t("charge.stop"), t("charge.stop_no")],
  });
  const input = h("input", {
    id: `reading-${session.id}`,
    inputmode: "decimal",
    autocomplete: "off",
    spellcheck: false,
    "aria-invalid": isInvalid || null,
    value: typed,
    onInput: ({ target }) => setTyped(target.value),
  });
  const onSubmit = insteadOfDefault(report.press);
  const form = h("form", { class: "reading", onSubmit }, labelled(t("charge.reading"), input), report.button);
  return { readingForm: disclosure(t("charge.no_meter"), form, report.outcome), stop };
}
