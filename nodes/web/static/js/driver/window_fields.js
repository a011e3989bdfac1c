// The calendar, start and duration of a window. All three show one state, and keep no value of their own.

import { h } from "preact";
import { useRef } from "preact/hooks";
import { time } from "../core/format.js";
import { t } from "../core/i18n.js";
import { labelled } from "../core/ui/elements.js";
import { useRedraw } from "../core/ui/hooks.js";
import { midnight, timesOf } from "../core/zones.js";
import { Calendar, dateText, freeFrom } from "./calendar.js";
import { LengthSelect } from "./length_select.js";
import { chosenStart, presentStart } from "./start_now.js";
import { useTimeInput } from "./time_input.js";

const MINUTE_MS = 60_000;

/** Return the window of a choice as the API has it. */
export const windowOf = ({ startMs, lengthMs }) => ({ start_ms: startMs, end_ms: startMs + lengthMs });

/** Move a choice whose start is "now" to the present. */
export function catchUp(choice, zone) {
  choice.startMs = presentStart(choice);
  if (choice.startMs !== null) choice.dayMs = midnight(choice.startMs, 0, zone);
}

/**
 * Return `{calendar, inputs, change, pick, reportValidity}`, which show and change `choice`: `{dayMs, startMs, isNow,
 * lengthMs}`. `startMs` is null, or a time on that day. `onChange()` is called after each `change(values)`.
 * `pick(startMs, endMs)` chooses a window. `occupancy` is the `Calendar`'s. The ids of the inputs begin with `idPrefix`.
 */
export function useWindowFields(choice, { zone, terms, occupancy, idPrefix = "", onChange }) {
  const redraw = useRedraw();
  const dateRef = useRef(null);
  const { dayMs, startMs, lengthMs } = choice;

  function change(values) {
    catchUp(Object.assign(choice, values), zone);
    onChange();
    redraw();
  }

  /** Take the chosen time of day along to another day. */
  function goToDay(otherDayMs) {
    const times = startMs === null ? [] : timesOf(`${dateText(otherDayMs, zone)}T${time(startMs, zone)}`, zone);
    if (otherDayMs !== dayMs) change({ dayMs: otherDayMs, ...chosenStart(times[0] ?? null) });
  }

  /** Take a typed start. If the minute is free only in part, because something ends in it, begin with the next. */
  function takeTyped(typedMs) {
    const freeMs = freeFrom(occupancy.busy, typedMs);
    onStart(freeMs <= typedMs + MINUTE_MS ? freeMs : typedMs);
  }

  const onStart = (ms) => change(chosenStart(ms));
  const onEnd = (endMs) => change({ lengthMs: Math.min(endMs - startMs, (terms?.max_window_s ?? Infinity) * 1000) });
  const picked = startMs === null ? null : [startMs, startMs + lengthMs];
  const day = dateText(dayMs, zone);
  const start = useTimeInput({ id: `${idPrefix}start`, ms: startMs, zone, day, onPick: takeTyped, onClear: onStart });
  const onLength = (ms) => change({ lengthMs: ms });
  const length = h(LengthSelect, { id: `${idPrefix}length`, ms: lengthMs, terms, onPick: onLength });
  const labels = [labelled(t("booking.start"), start.input), labelled(t("booking.length"), length)];
  return {
    calendar: h(Calendar, { dayMs, zone, picked, terms, occupancy, dateRef, onDay: goToDay, onStart, onEnd }),
    inputs: [h("div", { class: "fields" }, labels), start.note],
    change,
    pick: (fromMs, untilMs) => change({ startMs: fromMs, isNow: false, lengthMs: untilMs - fromMs }),
    reportValidity: () => dateRef.current.reportValidity() && start.reportValidity(),
  };
}
