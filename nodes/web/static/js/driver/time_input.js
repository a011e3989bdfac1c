// Input of a local time. On days when clocks change, a time may not exist, or exist twice.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { clock } from "../core/format.js";
import { t } from "../core/i18n.js";
import { actionButton } from "../core/ui/elements.js";
import { localText, timesOf } from "../core/zones.js";

/**
 * Return `{input, note, reportValidity}` for the time `ms`, which may be null. With a `day` (2026-02-14), only the time of
 * day is typed. Other props are the input's.
 *
 * `onPick(ms)` is called when the user has typed a time; of two, with the first, and `note` offers both. If there is no
 * such time, `note` says so, and the form cannot be submitted. `onClear()` is called then, and for an empty input.
 */
export function useTimeInput({ ms, zone, day = null, onPick, onClear = null, ...props }) {
  const ref = useRef(null);
  const meant = useRef({}); // the time and the zone that the input's text stands for
  const [typed, setTyped] = useState(null); // {time, times}

  // The text is replaced only for another time, so that what the user is typing stays.
  useLayoutEffect(() => {
    const isShown = ms === meant.current.ms && zone === meant.current.zone;
    if (isShown || ref.current === null) return;
    meant.current = { ms, zone };
    const text = ms === null ? "" : localText(ms, zone);
    ref.current.value = day === null ? text : text.slice(11);
    setTyped(null);
  });

  const flaw = typed?.times.length === 0 ? t("time.missing", typed) : "";
  useLayoutEffect(() => ref.current?.setCustomValidity(flaw), [flaw]);

  function pick(pickedMs, tell = onPick) {
    meant.current.ms = pickedMs;
    tell(pickedMs);
  }

  function onChange({ target: { value } }) {
    const times = value === "" ? [] : timesOf(day === null ? value : `${day}T${value}`, zone);
    if (times.length > 0) pick(times[0]);
    else if (onClear !== null) pick(null, onClear);
    setTyped(value === "" ? null : { time: value.slice(-5), times });
  }

  const chip = (each) =>
    actionButton(clock(each, zone), () => pick(each), { class: "chip", "aria-pressed": each === ms });
  const choice = typed?.times.length > 1 && [
    h("p", { class: "small" }, t("time.twice", typed)),
    h("div", { class: "chips" }, typed.times.map(chip)),
  ];
  const type = day === null ? "datetime-local" : "time";
  return {
    input: h("input", { ref, type, required: true, step: 60, "aria-invalid": flaw ? true : null, onChange, ...props }),
    note: h("div", { class: "time-note", "aria-live": "polite" }, flaw && h("p", { class: "error" }, flaw), choice),
    reportValidity: () => ref.current.reportValidity(),
  };
}
