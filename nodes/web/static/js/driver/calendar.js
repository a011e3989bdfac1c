// Calendar of one day in half hours. A start is chosen by pointer or keyboard.

import { actionButton, h, keyed, labelled, setChildren, setProp, setProps, setText } from "../core/dom.js";
import { capital, clock, day, dayOfMonth, time, weekday } from "../core/format.js";
import { t } from "../core/i18n.js";
import { now } from "../core/server_time.js";
import { localText, midnight, timesOf } from "../core/zones.js";

const SLOT_MS = 30 * 60_000;
const MINUTE_MS = 60_000;
const DAYS = 14; // that have a button; the date input reaches the later days
let calendars = 0; // a dialog may show a second one

/**
 * Return `{element, date, show, freeFrom, isTakenByOthers}`. The calendar only reports what the user asks for: `onDay(dayMs)`,
 * `onStart(startMs)` and `onEnd(endMs)`. Days and hours are those of the time zone `zone`. `show` sets any of these:
 * - `dayMs` and `picked`: the day, and the chosen window `[startMs, endMs]` or null;
 * - `busy`: the reserved windows; `own`: the driver's among them; `full`: those in which a site has no free point;
 * - `terms` and `knownUntilMs` of the point; `isOut`: the point is out of service, so that nothing can be chosen;
 * - `mayWait`: a time that others have taken can be chosen, because the driver can wait in line.
 */
export function dayCalendar({ onDay, onStart, onEnd, zone }) {
  const state = {
    dayMs: midnight(now(), 0, zone),
    busy: [],
    own: [],
    full: [],
    terms: null,
    knownUntilMs: null,
    isOut: false,
    picked: null,
    mayWait: false,
  };
  const keysId = `calendar-keys-${++calendars}`;
  const days = h("div", { class: "days", role: "group", "aria-label": t("calendar.days") });
  const grid = h("div", {
    class: "slots",
    role: "group",
    "aria-label": t("calendar.slots"),
    "aria-describedby": keysId,
  });
  const keys = h(
    "p",
    { id: keysId, class: "soft small" },
    t("calendar.how"),
    " ",
    h("span", { class: "for-keys" }, t("calendar.keys")),
  );
  const dateText = (ms) => localText(ms, zone).slice(0, 10);
  const date = h("input", { type: "date", required: true, onchange: goToDate });
  const element = h("div", { class: "calendar" }, days, labelled(t("calendar.date"), date), grid, legend(), keys);

  setChildren(
    days,
    Array.from({ length: DAYS }, (_, at) => midnight(now(), at, zone)).map((ms) =>
      actionButton([h("small", {}, weekday(ms, zone)), h("b", {}, dayOfMonth(ms, zone))], () => goTo(ms), {
        dataset: { ms },
        title: capital(day(ms, zone)),
      }),
    ),
  );

  function goTo(ms) {
    onDay(ms);
    showDate();
  }

  /** Show the day in the date input. Until this is called, a wrong date stays there and keeps the form from being sent. */
  function showDate() {
    date.min = dateText(Math.min(now(), state.dayMs));
    if (date.value !== dateText(state.dayMs)) date.value = dateText(state.dayMs);
  }

  function goToDate() {
    if (date.value === "" || !date.validity.valid) return;
    const [noonMs] = timesOf(`${date.value}T12:00`, zone);
    goTo(midnight(noonMs, 0, zone));
  }

  function draw() {
    if (state.terms !== null) date.max = dateText(now() + state.terms.horizon_s * 1000);
    for (const button of days.children)
      setProp(button, "aria-pressed", String(Number(button.dataset.ms) === state.dayMs));
    const slots = [];
    for (let ms = firstMs(); ms < midnight(state.dayMs, 1, zone); ms += SLOT_MS) slots.push(slotAt(ms));
    keyed(grid, slots, ({ ms }) => String((ms - state.dayMs) / SLOT_MS), makeSlot, fillSlot);
    if (grid.querySelector("[tabindex='0']") === null) {
      const first = [...grid.children].find(({ half }) => half.isFree) ?? grid.firstElementChild;
      if (first !== null) first.tabIndex = 0;
    }
  }

  /** The start of the grid: the present hour for today, since past times cannot be reserved. */
  function firstMs() {
    const hour = Math.floor((now() - state.dayMs) / 3_600_000);
    return hour > 0 && hour < 24 ? state.dayMs + hour * 3_600_000 : state.dayMs;
  }

  function slotAt(ms) {
    const end = ms + SLOT_MS;
    const taken = [...state.busy, ...state.full].filter(([from, until]) => from < end && until > ms);
    const own = state.own.filter(([from, until]) => from < end && until > ms);
    const isPast = end <= now();
    const isUnknown = state.knownUntilMs !== null && ms >= state.knownUntilMs;
    const picked = !state.isOut && state.picked !== null && state.picked[0] < end && state.picked[1] > ms;
    const from = freeFrom(ms);
    const isFree = !state.isOut && from < end;
    const mayWait = state.mayWait && !state.isOut && !isPast && own.length === 0;
    return {
      ms,
      end,
      isPast,
      isUnknown,
      isOwn: own.length > 0,
      isTaken: taken.length > 0,
      isFull: state.full.some(([fullFrom, fullUntil]) => fullFrom <= from && fullUntil >= end),
      isFree,
      isOffered: isFree || mayWait,
      startMs: isFree ? from : nextMinute(Math.max(ms, now())),
      picked,
    };
  }

  /** Return the first full minute from a time on that is free and not over. */
  function freeFrom(ms) {
    return state.busy.reduce(
      (from, [start, end]) => (start <= from && end > from ? nextMinute(end) : from),
      nextMinute(Math.max(ms, now())),
    );
  }

  function makeSlot() {
    return actionButton(h("span", {}), (event) => select(event.currentTarget.half, event.shiftKey), { tabindex: -1 });
  }

  function kindOf(slot) {
    if (slot.isPast) return "past";
    if (slot.isOwn) return "own";
    if (state.isOut) return "out";
    if (!slot.isFree) return "busy";
    if (slot.isFull) return "full";
    if (slot.isTaken) return "partly";
    return slot.isUnknown ? "unknown" : "free";
  }

  function fillSlot(button, slot) {
    button.half = slot;
    const kind = kindOf(slot);
    setProps(button, {
      class: `slot ${kind}${slot.picked ? " picked" : ""}`,
      "aria-disabled": slot.isOffered ? null : "true",
      "aria-pressed": String(slot.picked),
    });
    setProp(
      button,
      "aria-label",
      `${clock(slot.ms, zone)} – ${clock(slot.end, zone)}, ${t(slot.picked ? "calendar.picked" : `calendar.${kind}`)}`,
    );
    setText(button.firstChild, time(slot.ms, zone).endsWith(":00") ? time(slot.ms, zone).slice(0, 2) : "");
  }

  function select(slot, isEnd) {
    if (!slot.isOffered) return;
    if (isEnd && state.picked !== null && slot.end > state.picked[0]) onEnd(slot.end);
    else onStart(slot.startMs);
    showDate();
  }

  grid.addEventListener("keydown", (event) => {
    const columns = getComputedStyle(grid).gridTemplateColumns.split(" ").length;
    const by = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -columns, ArrowDown: columns, Home: -999, End: 999 }[event.key];
    if (by === undefined) return;
    event.preventDefault();
    const all = [...grid.children];
    const at = all.indexOf(document.activeElement);
    if (at + by < 0 && by === -1) return changeDay(-1, all.length - 1);
    if (at + by >= all.length && by === 1) return changeDay(1, 0);
    const next = all[Math.min(all.length - 1, Math.max(0, at + by))];
    focusSlot(next);
    if (event.shiftKey && state.picked !== null) select(next.half, true);
    return undefined;
  });

  function changeDay(by, at) {
    const to = midnight(state.dayMs, by, zone);
    if (to < midnight(now(), 0, zone)) return;
    goTo(to);
    focusSlot(grid.children[at]);
  }

  function focusSlot(button) {
    for (const other of grid.children) other.tabIndex = -1;
    button.tabIndex = 0;
    button.focus();
  }

  showDate();
  draw();
  return {
    element,
    date,
    freeFrom,
    /** Whether a window overlaps taken time, and none of the driver's own. */
    isTakenByOthers(startMs, endMs) {
      const overlaps = ([from, until]) => from < endMs && until > startMs;
      return [...state.busy, ...state.full].some(overlaps) && !state.own.some(overlaps);
    },
    show(what) {
      const formerDayMs = state.dayMs;
      Object.assign(state, what);
      if (state.dayMs !== formerDayMs) showDate();
      draw();
    },
  };
}

function legend() {
  return h(
    "ul",
    { class: "legend row-legend" },
    ["free", "busy", "own", "picked"].map((kind) =>
      h("li", {}, h("i", { class: `slot ${kind}` }), t(`calendar.${kind}`)),
    ),
  );
}

const nextMinute = (ms) => Math.ceil(ms / MINUTE_MS) * MINUTE_MS;
