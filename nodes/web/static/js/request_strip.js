// Strip on every page: slow requests, and a notice for each request that was stopped before its outcome was known.

import { h } from "preact";
import { t } from "./core/i18n.js";
import { identity } from "./core/identity.js";
import { closeNotice, isOpen, onOutbox, openRequests, settleStored, stop, stoppedRequests } from "./core/outbox.js";
import { explainOutcome } from "./core/problems.js";
import { describeRequest, subjectOf } from "./core/request_kinds.js";
import { now } from "./core/server_time.js";
import { redraw } from "./core/store.js";
import { toast } from "./core/toast.js";
import { actionButton, buttonLink, buttonRow } from "./core/ui/elements.js";
import { useClock } from "./core/ui/hooks.js";
import { noticeBar } from "./core/ui/icons.js";

const QUICK_MS = 1_000; // a request that is answered sooner isn't listed, so that the page doesn't jump

/** Start to follow the outbox's requests. */
export function followRequests() {
  onOutbox((entry) => entry.state === "unsent" && !entry.isLate && toast(lineOf(entry), "bad"));
  setInterval(() => identity.isRead && settleStored(), QUICK_MS / 2);
}

const lineOf = (entry) => `${describeRequest(entry)}: ${isOpen(entry) ? t("outbox.open") : explainOutcome(entry)}`;

function buttonsOf(entry) {
  if (isOpen(entry)) return actionButton(t("outbox.stop"), () => stop(entry));
  function close() {
    closeNotice(entry);
    redraw();
  }
  const isOwnBooking = subjectOf(entry) !== "change" && !entry.path.includes("by=operator");
  const mayExist = isOwnBooking && ["done", "unknown"].includes(entry.state);
  return [mayExist && buttonLink("#/mine", t("booking.see")), actionButton(t("close"), close)];
}

function RequestNotice({ entry }) {
  const isDone = entry.state === "done";
  const look = isOpen(entry) || isDone ? "pending" : ""; // the other look is that of a warning
  return noticeBar(look, isDone ? "check" : "clock", lineOf(entry), buttonRow(buttonsOf(entry)));
}

/** The strip. */
export function RequestStrip() {
  useClock(QUICK_MS / 2); // requests become slow, and other tabs store requests, without an event
  const slow = openRequests().filter(({ madeMs }) => now() > madeMs + QUICK_MS);
  const notice = (entry) => h(RequestNotice, { key: `${entry.key} ${isOpen(entry)}`, entry });
  return h("div", { class: "requests" }, [...slow, ...stoppedRequests().toReversed()].map(notice));
}
