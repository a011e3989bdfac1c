// Input of a local time. On days when clocks change, a time may not exist, or exist twice.

import { actionButton, h, setChildren, setProp } from "../core/dom.js";
import { clock } from "../core/format.js";
import { t } from "../core/i18n.js";
import { localText, timesOf } from "../core/zones.js";

/**
 * Return `{input, note, show}`. `onPick(ms)` is called when the user has typed a time; of two, with the first, and
 * `note` offers both. If there is no such time, `note` says so, and the form cannot be submitted. `onClear()` is called
 * then, and for an empty input. `show(ms, zone)` shows a time,
 * or null; `day()` returns the day (2026-02-14) of an input of type `time`.
 */
export function timeInput({ type, day = null, onPick, onClear = null, ...props }) {
  const input = h("input", { type, required: true, step: 60, onchange: read, ...props });
  const note = h("div", { class: "time-note", "aria-live": "polite" });
  let shownMs = null;
  let shownZone;

  function read() {
    const isEmpty = input.value === "";
    const times = isEmpty ? [] : timesOf(day === null ? input.value : `${day()}T${input.value}`, shownZone);
    refuse(times.length === 0 && !isEmpty ? t("time.missing", { time: input.value.slice(-5) }) : "");
    if (times.length > 0) pick(times[0], times);
    else if (onClear !== null) {
      shownMs = null;
      onClear();
    }
  }

  function pick(ms, times) {
    shownMs = ms;
    if (times.length > 1)
      setChildren(
        note,
        h("p", { class: "small" }, t("time.twice", { time: input.value.slice(-5) })),
        h(
          "div",
          { class: "chips" },
          times.map((each) =>
            actionButton(clock(each, shownZone), () => pick(each, times), {
              class: "chip",
              "aria-pressed": String(each === ms),
            }),
          ),
        ),
      );
    onPick(ms);
  }

  function refuse(flaw) {
    input.setCustomValidity(flaw);
    setProp(input, "aria-invalid", flaw === "" ? null : "true");
    setChildren(note, flaw !== "" && h("p", { class: "error" }, flaw));
  }

  return {
    input,
    note,
    show(ms, zone) {
      if (ms === shownMs && zone === shownZone) return; // what the user is typing stays
      [shownMs, shownZone] = [ms, zone];
      refuse("");
      const text = ms === null ? "" : localText(ms, zone);
      input.value = type === "time" ? text.slice(11) : text;
    },
  };
}
