// The calendar, start and duration of a window. All three show one state, and keep no value of their own.

import { h, labelled } from "../core/dom.js";
import { time } from "../core/format.js";
import { t } from "../core/i18n.js";
import { localText, midnight, timesOf } from "../core/zones.js";
import { dayCalendar } from "./calendar.js";
import { lengthSelect } from "./length_select.js";
import { timeInput } from "./time_input.js";

const MINUTE_MS = 60_000;

/**
 * Return `{calendar, inputs, show, pick, reportValidity}`, which show and change `choice`: `{dayMs, startMs, lengthMs}`.
 * `startMs` is null, or a time on that day. `onChange()` is called after each change, and `onDay()` before it if the day
 * has changed. `pick(startMs, endMs)` chooses a window. The ids of the inputs begin with `idPrefix`.
 */
export function windowFields(choice, { zone, terms, idPrefix = "", onChange, onDay }) {
  const dateText = (ms) => localText(ms, zone).slice(0, 10);
  const calendar = dayCalendar({
    zone,
    onDay: goToDay,
    onStart: (startMs) => change({ startMs }),
    onEnd: (endMs) => change({ lengthMs: Math.min(endMs - choice.startMs, (terms?.max_window_s ?? Infinity) * 1000) }),
  });
  const start = timeInput({
    type: "time",
    id: `${idPrefix}start`,
    day: () => dateText(choice.dayMs),
    onPick: useTyped,
    onClear: () => change({ startMs: null }),
  });
  const length = lengthSelect({ id: `${idPrefix}length`, onchange: () => change({ lengthMs: length.ms() }) });
  const labels = [labelled(t("booking.start"), start.input), labelled(t("booking.length"), length.select)];

  function change(values) {
    const formerDayMs = choice.dayMs;
    Object.assign(choice, values);
    if (choice.startMs !== null) choice.dayMs = midnight(choice.startMs, 0, zone);
    show();
    if (choice.dayMs !== formerDayMs) onDay();
    onChange();
  }

  /** Take the chosen time of day along to another day. */
  function goToDay(dayMs) {
    const times = choice.startMs === null ? [] : timesOf(`${dateText(dayMs)}T${time(choice.startMs, zone)}`, zone);
    if (dayMs !== choice.dayMs) change({ dayMs, startMs: times[0] ?? null });
  }

  /** Use a typed start. If the minute is free only in part, because something ends in it, begin with the next. */
  function useTyped(startMs) {
    const fromMs = calendar.freeFrom(startMs);
    change({ startMs: fromMs <= startMs + MINUTE_MS ? fromMs : startMs });
  }

  function show() {
    const { dayMs, startMs, lengthMs } = choice;
    calendar.show({ dayMs, picked: startMs === null ? null : [startMs, startMs + lengthMs] });
    start.show(startMs, zone);
    length.show(lengthMs, terms);
  }

  show();
  return {
    calendar,
    inputs: [h("div", { class: "fields" }, labels), start.note],
    show,
    pick: (startMs, endMs) => change({ startMs, lengthMs: endMs - startMs }),
    reportValidity: () => calendar.date.reportValidity() && start.input.reportValidity(),
  };
}
