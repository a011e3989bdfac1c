// Dialog that moves or extends a reservation, also that of a running charge.

import "./move_texts.js";
import { get, query } from "./api.js";
import { storeBooking } from "./bookings.js";
import { dayCalendar, windowText } from "./calendar.js";
import { askWithForm } from "./dialog.js";
import { h, setChildren, setProp, setText } from "./dom.js";
import { estimate, estimateText, showWhenKnown } from "./estimate.js";
import { capital, duration, moment } from "./format.js";
import { t } from "./i18n.js";
import { icon } from "./icons.js";
import { driver } from "./identity.js";
import { lengthSelect } from "./length_select.js";
import { submit } from "./outbox.js";
import { points } from "./point_store.js";
import { alternative, explainFailure } from "./problems.js";
import { progress } from "./progress.js";
import { now } from "./server_time.js";
import { timeInput } from "./time_input.js";
import { toast } from "./toast.js";
import { localText, midnight, zoneOf } from "./zones.js";

const MINUTE_MS = 60_000;

/** Ask for the new window of a reservation, and request it. Resolves to the moved reservation, or to null. */
export function moveDialog(held) {
  const point = points.get(held.point_id);
  const zone = zoneOf(point);
  const isCharging = held.status === "ACTIVE";
  const mayMove = !isCharging && now() <= (held.cancel_until_ms ?? Infinity);
  let [startMs, endMs] = [held.start_ms, held.end_ms];

  const shifts = mayMove ? [["later", 15], ["later", 30], ["later", 60], ["longer", 30]] : [15, 30, 60, 120].map((minutes) => ["longer", minutes]);
  const chips = shifts.map(([kind, minutes]) => {
    const window = [held.start_ms + (kind === "later" ? minutes * MINUTE_MS : 0), held.end_ms + minutes * MINUTE_MS];
    return Object.assign(h("button", { type: "button", class: "chip", onclick: () => pick(...window) }, t(`move.${kind}`, { span: duration(minutes * MINUTE_MS) })), { window });
  });
  const calendar = dayCalendar({ onPick: pick, onDay: readCalendar, zone });
  const start = timeInput({ type: "time", id: "move-start", day: () => localText(calendar.dayMs(), zone).slice(0, 10), onPick: (ms) => pick(ms, ms + length.ms()) });
  const length = lengthSelect({ id: "move-length", onchange: () => pick(startMs, startMs + length.ms()) });
  const next = h("p", { class: "soft small", hidden: true });
  const summary = h("p", { class: "summary", role: "status" });
  const cost = h("span", { class: "cost" });
  const outcome = h("div", { class: "outcome", "aria-live": "polite" });
  const isChanged = () => startMs !== held.start_ms || endMs !== held.end_ms;

  function pick(fromMs, untilMs) {
    [startMs, endMs] = [fromMs, untilMs];
    setChildren(outcome);
    for (const chip of chips) setProp(chip, "aria-pressed", String(chip.window[0] === startMs && chip.window[1] === endMs));
    calendar.pick(startMs, endMs);
    start.show(startMs, zone);
    length.show(endMs - startMs, point?.terms);
    if (!isChanged()) return setText(summary, t("move.pick"));
    const isRepriced = startMs !== held.start_ms && point !== undefined;
    if (isRepriced) showWhenKnown(cost, `${startMs} ${endMs}`, "…", estimateText(estimate(point, startMs, endMs - startMs, held.wanted_wh)));
    return setChildren(summary, h("strong", {}, capital(windowText(startMs, endMs, zone))), isRepriced && [cost, h("span", { class: "soft small" }, t("move.repriced"))]);
  }

  /** Show the others' windows. If they can't be read, the point's server still decides. */
  async function readCalendar() {
    const dayMs = calendar.dayMs();
    const data = await get(`/v1/points/${held.point_id}/calendar${query({ from_ms: dayMs, until_ms: midnight(dayMs, 2, zone), fresh: true })}`).catch(() => null);
    if (data === null || dayMs !== calendar.dayMs()) return;
    const busy = data.busy.filter(([from]) => from !== held.start_ms);
    calendar.show({ busy, own: [[held.start_ms, held.end_ms]], terms: point?.terms ?? null });
    const nextMs = busy.find(([from]) => from >= held.end_ms)?.[0];
    next.hidden = mayMove || nextMs === undefined;
    if (!next.hidden) setText(next, t("move.next", { when: moment(nextMs, now(), zone) }));
  }

  async function send() {
    if (mayMove && !start.input.reportValidity()) return null;
    if (!isChanged()) return held;
    const body = { driver_id: driver(), start_ms: startMs === held.start_ms ? undefined : startMs, end_ms: endMs };
    const entry = submit({ kind: "move", method: "PATCH", path: `/v1/reservations/${held.id}`, body });
    setChildren(outcome, progress(entry));
    await entry.finished;
    if (entry.state === "done") {
      storeBooking("reservations", entry.answer);
      toast(t("move.done", { when: windowText(entry.answer.start_ms, entry.answer.end_ms, zone) }));
      return entry.answer;
    }
    const free = alternative(entry.problem);
    const take = free !== null && h("button", { type: "button", onclick: () => { pick(...free); outcome.closest("form").requestSubmit(); } }, t("booking.take", { when: windowText(...free, zone) }));
    const why = entry.problem?.status === 405 ? t("move.too_old") : explainFailure(entry);
    const text = entry.state === "refused" ? `${why} ${t("move.kept")}` : why;
    pick(startMs, endMs);
    setChildren(outcome, h("div", { class: "note bad", role: "alert" }, icon("warn"), h("div", {}, h("p", {}, text), take)));
    if (!outcome.isConnected) toast(text); // the dialog was closed meanwhile
    outcome.scrollIntoView({ block: "center" });
    readCalendar();
    return null;
  }

  const content = [
    h("p", { class: "soft" }, point?.name ?? held.point_id, h("br", {}), capital(windowText(held.start_ms, held.end_ms, zone))),
    !mayMove && !isCharging && h("p", {}, t("move.only_longer")),
    h("div", { class: "chips", role: "group", "aria-label": t("move.quick") }, chips),
    mayMove && [h("div", { class: "fields" }, h("label", {}, h("span", {}, t("booking.start")), start.input), h("label", {}, h("span", {}, t("booking.length")), length.select)), start.note, h("details", {}, h("summary", {}, t("move.calendar")), calendar.element)],
    next,
    summary,
    held.trip_id !== null && h("p", { class: "soft small" }, t("move.trip")),
    outcome,
  ];
  pick(startMs, endMs);
  readCalendar();
  return askWithForm(t(isCharging ? "move.extend_title" : "move.title"), content, t("move.save"), send, "", t("move.keep")); // "Cancel" would read as cancelling it
}
