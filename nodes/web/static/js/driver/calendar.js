// Calendar of one day in half hours. A start is chosen by pointer or keyboard.

import { h } from "preact";
import { useId, useMemo, useRef, useState } from "preact/hooks";
import { capital, clock, day, dayOfMonth, time, weekday } from "../core/format.js";
import { t } from "../core/i18n.js";
import { now } from "../core/server_time.js";
import { actionButton, labelled } from "../core/ui/elements.js";
import { useOnChange } from "../core/ui/hooks.js";
import { localText, midnight, timesOf } from "../core/zones.js";
import { nextMinute } from "./start_now.js";

const SLOT_MS = 30 * 60_000;
const HOUR_MS = 3_600_000;
const DAYS = 14; // that have a button; the date input reaches the later days

/** Return a local day as the API and inputs of type `date` have it: 2026-02-14. */
export const dateText = (ms, zone) => localText(ms, zone).slice(0, 10);

/** Whether any of the windows `[startMs, endMs]` has a moment in common with a time span. */
export const overlapsAny = (windows, startMs, endMs) =>
  windows.some(([from, until]) => from < endMs && until > startMs);

/** Return the first full minute from a time on that is not over, and in none of the sorted `busy` windows. */
export function freeFrom(busy, ms) {
  const skipWindow = (fromMs, [startMs, endMs]) => (startMs <= fromMs && endMs > fromMs ? nextMinute(endMs) : fromMs);
  return busy.reduce(skipWindow, nextMinute(Math.max(ms, now())));
}

/**
 * The calendar of the day `dayMs` in the time zone `zone`. It only reports what the user asks for: `onDay(dayMs)`,
 * `onStart(startMs)` and `onEnd(endMs)`. `picked` is the chosen window `[startMs, endMs]`, or null. `terms` are the
 * point's. `dateRef` gets the date input. `occupancy` has these members:
 * - `busy`: the reserved windows; `own`: the driver's among them; `full`: those in which a site has no free point;
 * - `knownUntilMs`: until when these are complete; `isOut`: the point is out of service, so nothing can be chosen;
 * - `mayWait`: a time that others have taken can be chosen, because the driver can wait in line.
 */
export function Calendar({ dayMs, zone, picked, terms, occupancy, dateRef, onDay, onStart, onEnd }) {
  const hintId = useId();
  // A wrong date stays in its input, and keeps the form from being sent, until the user makes another choice.
  const [wrongDate, setWrongDate] = useState(null);
  useOnChange(dayMs, () => setWrongDate(null));

  function goTo(ms) {
    onDay(ms);
    setWrongDate(null);
  }

  function enterDate({ target }) {
    if (!target.validity.valid) return setWrongDate(target.value);
    const [noonMs] = timesOf(`${target.value}T12:00`, zone);
    goTo(midnight(noonMs, 0, zone));
  }

  function select(slot, isEnd) {
    if (!slot.isOffered) return;
    if (isEnd && picked !== null && slot.endMs > picked[0]) onEnd(slot.endMs);
    else onStart(slot.startMs);
    setWrongDate(null);
  }

  const date = h("input", {
    ref: dateRef,
    type: "date",
    required: true,
    min: dateText(Math.min(now(), dayMs), zone),
    max: terms && dateText(now() + terms.horizon_s * 1000, zone),
    value: wrongDate ?? dateText(dayMs, zone),
    onInput: enterDate,
  });
  const keys = h("span", { class: "for-keys" }, t("calendar.keys"));
  return h(
    "div",
    { class: "calendar" },
    h(DayButtons, { dayMs, zone, goTo }),
    labelled(t("calendar.date"), date),
    h(Slots, { dayMs, zone, picked, occupancy, hintId, goTo, select }),
    h("ul", { class: "legend row-legend" }, ["free", "busy", "own", "picked"].map(legendItem)),
    h("p", { id: hintId, class: "soft small" }, t("calendar.how"), " ", keys),
  );
}

const legendItem = (kind) => h("li", {}, h("i", { class: `slot ${kind}` }), t(`calendar.${kind}`));

function DayButtons({ dayMs, zone, goTo }) {
  function dayAfter(_, days) {
    const ms = midnight(now(), days, zone);
    const label = [h("small", {}, weekday(ms, zone)), h("b", {}, dayOfMonth(ms, zone))];
    return { ms, label, title: capital(day(ms, zone)) };
  }
  const days = useMemo(() => Array.from({ length: DAYS }, dayAfter), [dateText(now(), zone), zone]);
  const button = ({ ms, label, title }) =>
    actionButton(label, () => goTo(ms), { title, "data-ms": ms, "aria-pressed": ms === dayMs });
  return h("div", { class: "days", role: "group", "aria-label": t("calendar.days") }, days.map(button));
}

/** The grid of half hours. It has one stop for the Tab key, which the arrow keys move. */
function Slots({ dayMs, zone, picked, occupancy, hintId, goTo, select }) {
  const grid = useRef(null);
  const tabStop = useRef(null);
  const [reached, setReached] = useState(null); // `{index}` of the half hour to which a key has last led
  useOnChange(reached, () => tabStop.current?.focus());

  const halfHours = useMemo(() => halfHoursOf(dayMs, zone), [dayMs, zone]); // local times are slow to calculate
  const slots = fromPresentHour(halfHours).map((halfHour) => slotOf(halfHour, occupancy));
  const tabSlot = slots.find(({ index }) => index === reached?.index) ?? slots.find(({ isFree }) => isFree) ?? slots[0];

  function onKey(event, at) {
    const columns = getComputedStyle(grid.current).gridTemplateColumns.split(" ").length;
    const by = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns, Home: -999, End: 999 }[event.key];
    if (by === undefined) return;
    event.preventDefault();
    if (Math.abs(by) === 1 && slots[at + by] === undefined) return leaveDay(by);
    const next = slots[Math.min(slots.length - 1, Math.max(0, at + by))];
    setReached({ index: next.index });
    if (event.shiftKey && picked !== null) select(next, true);
  }

  /** Go to the first half hour of the next day, or to the last one of the day before. */
  function leaveDay(by) {
    const otherDayMs = midnight(dayMs, by, zone);
    if (otherDayMs < midnight(now(), 0, zone)) return;
    goTo(otherDayMs);
    setReached({ index: by > 0 ? 0 : (dayMs - otherDayMs) / SLOT_MS - 1 });
  }

  function button(slot, at) {
    const isPicked = !occupancy.isOut && picked !== null && overlapsAny([picked], slot.ms, slot.endMs);
    return actionButton(h("span", {}, slot.hour), ({ shiftKey }) => select(slot, shiftKey), {
      key: slot.index,
      ref: slot === tabSlot ? tabStop : null,
      class: `slot ${slot.kind}${isPicked ? " picked" : ""}`,
      tabindex: slot === tabSlot ? 0 : -1,
      "aria-disabled": slot.isOffered ? null : true,
      "aria-pressed": isPicked,
      "aria-label": `${slot.name}, ${t(`calendar.${isPicked ? "picked" : slot.kind}`)}`,
      onKeyDown: (event) => onKey(event, at),
    });
  }

  const named = { role: "group", "aria-label": t("calendar.slots"), "aria-describedby": hintId };
  return h("div", { ref: grid, class: "slots", ...named }, slots.map(button));
}

/** Return the half hours of a day with their texts. */
function halfHoursOf(dayMs, zone) {
  const length = Math.ceil((midnight(dayMs, 1, zone) - dayMs) / SLOT_MS);
  return Array.from({ length }, (_, index) => {
    const ms = dayMs + index * SLOT_MS;
    const endMs = ms + SLOT_MS;
    const [hour, minute] = time(ms, zone).split(":");
    return { index, ms, endMs, name: `${clock(ms, zone)} – ${clock(endMs, zone)}`, hour: minute === "00" && hour };
  });
}

/** Leave out today's past hours, since they cannot be reserved. */
function fromPresentHour(halfHours) {
  const hour = Math.floor((now() - halfHours[0].ms) / HOUR_MS);
  return hour > 0 && hour < 24 ? halfHours.slice(2 * hour) : halfHours;
}

/** Return a half hour with its `kind`, whether it `isOffered`, and the `startMs` that a press chooses. */
function slotOf(halfHour, { busy, own, full = [], knownUntilMs = Infinity, isOut = false, mayWait = false }) {
  const { ms, endMs } = halfHour;
  const freeMs = freeFrom(busy, ms);
  const isFree = !isOut && freeMs < endMs;

  function kindOf() {
    if (endMs <= now()) return "past";
    if (overlapsAny(own, ms, endMs)) return "own";
    if (isOut) return "out";
    if (!isFree) return "busy";
    if (full.some(([fromMs, untilMs]) => fromMs <= freeMs && untilMs >= endMs)) return "full";
    if (overlapsAny([...busy, ...full], ms, endMs)) return "partly";
    return ms >= knownUntilMs ? "unknown" : "free";
  }

  const kind = kindOf();
  const isOffered = isFree || (mayWait && kind === "busy");
  return { ...halfHour, kind, isFree, isOffered, startMs: isFree ? freeMs : freeFrom([], ms) };
}
