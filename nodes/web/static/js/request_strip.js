// Strip on every page: the requests that are not settled yet, and the results that no view has shown.

import { pause } from "./core/backoff.js";
import { actionButton, h, keyed, setText } from "./core/dom.js";
import { emitter } from "./core/emitter.js";
import { t } from "./core/i18n.js";
import { isOpen, markReported, onOutbox, unsettledRequests, withdraw } from "./core/outbox.js";
import { explainFailure } from "./core/problems.js";
import { describeRequest } from "./core/request_kinds.js";
import { toast } from "./core/toast.js";
import { refreshBookings } from "./driver/bookings.js";
import { noticeBar } from "./driver/notices.js";

const QUICK_MS = 1_000; // a request that is answered sooner isn't listed, so that the page doesn't jump
const VIEW_REPORTS_MS = 3_000; // time for the request's own view to show the result

const slow = new WeakSet(); // entries that have been there for `QUICK_MS`
const failures = new Set(); // entries whose bad result stays until the user closes it
const changed = emitter();

/** Start to follow the outbox's requests. */
export function followRequests() {
  const followed = new WeakSet();
  onOutbox((entry) => {
    if (!followed.has(entry)) follow(entry);
    followed.add(entry);
    changed.emit();
  });
}

async function follow(entry) {
  await pause(QUICK_MS).done;
  slow.add(entry);
  changed.emit();
  await entry.settled;
  const wasAnswered = ["done", "refused"].includes(entry.state);
  if (wasAnswered) await pause(VIEW_REPORTS_MS).done;
  if (wasAnswered && !markReported(entry)) return;
  refreshBookings();
  const isAsWished = entry.state === "done" || (!entry.hasExpired && ["dropped", "undone"].includes(entry.state));
  if (isAsWished) toast(lineOf(entry));
  else failures.add(entry);
  changed.emit();
}

function lineOf(entry) {
  let news = t("outbox.open");
  if (entry.state === "done") news = t(entry.answer?.status === "WAITING" ? "outbox.in_line" : "outbox.done");
  else if (entry.state === "withdrawn") news = t("outbox.checking");
  else if (!isOpen(entry)) news = explainFailure(entry);
  return `${describeRequest(entry)}: ${news}`;
}

/** Return `{element, end}`. */
export function requestStrip() {
  const element = h("div", { class: "requests" });

  function newRow(entry) {
    function act() {
      withdraw(entry);
      failures.delete(entry);
      draw();
    }
    return noticeBar("", "clock", h("p", {}), actionButton("", act));
  }

  function fillRow(row, entry) {
    const [, text, button] = row.children;
    row.hidden = false;
    row.classList.toggle("pending", !failures.has(entry));
    setText(text, lineOf(entry));
    setText(button, t(isOpen(entry) ? "outbox.withdraw" : "close"));
    button.hidden = entry.state === "withdrawn";
  }

  function draw() {
    const entries = [...failures, ...unsettledRequests().filter((entry) => slow.has(entry))];
    keyed(element, entries, ({ key }) => key, newRow, fillRow);
  }

  draw();
  return { element, end: changed.subscribe(draw) };
}
