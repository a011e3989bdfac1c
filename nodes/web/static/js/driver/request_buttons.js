// Buttons that send a request about a booking, with its progress and result beside them.

import { h } from "preact";
import { useRef, useState } from "preact/hooks";
import { inSafeOrder, isOutdated } from "../core/if_unchanged.js";
import { confirm } from "../core/ui/dialog.js";
import { actionButton, errorText, outcomeArea } from "../core/ui/elements.js";
import { useLatest } from "../core/ui/hooks.js";
import { warningNote } from "../core/ui/icons.js";
import { askAgain } from "../core/ui/present_booking.js";
import { progressOrFailure, useRequest } from "../core/ui/progress.js";
import { refreshBookings } from "./bookings.js";

/**
 * Return `{button, outcome, press, entry}`; `entry` is that of the latest request.
 * `options` has these members:
 * - `request()` returns the request for the outbox, several requests to send in order, or an error text.
 * - `question()` returns what to ask before: `[question, yes, no]`.
 * - `onDone(entry)` gets the last request's entry; `look` is the button's class.
 *
 * If a booking has changed meanwhile, `request` and `question` are called again, with the present booking.
 */
export function useRequestButton(label, options) {
  const latest = useLatest(options);
  const { entry, isSending, send, clear } = useRequest();
  const [isBusy, setBusy] = useState(false);
  const [flaw, setFlaw] = useState("");
  const unsent = useRef([]); // the requests that "Try again" sends

  async function act(present = undefined, note = null) {
    const { request, question } = latest.current;
    const prepared = request(present);
    if (typeof prepared === "string") return setFlaw(prepared);
    const [text, yes, no] = question?.(present) ?? [];
    if (text === undefined || (await confirm(text, yes, no, note))) await sendAll([prepared].flat());
  }

  async function sendAll(requests) {
    setFlaw("");
    clear();
    setBusy(true);
    const last = await sendInOrder(requests, send);
    setBusy(false);
    unsent.current = requests.slice(requests.findIndex(({ path }) => path === last.path));
    if (last.state === "done") return latest.current.onDone?.(last);
    if (!isOutdated(last.problem)) return;
    clear();
    await refreshBookings();
    await askAgain(last.before, act);
  }

  const press = () => isBusy || act();
  const isBetweenRequests = isBusy && !isSending;
  const result = !isBetweenRequests && progressOrFailure(entry, () => sendAll(unsent.current));
  return {
    button: actionButton(label, press, { class: options.look, disabled: isBusy }),
    outcome: outcomeArea(flaw ? errorText(flaw) : result),
    press,
    entry,
  };
}

/** Send the requests of one press, until one is stopped or its booking has changed. Resolves to the last entry. */
async function sendInOrder(requests, send) {
  const pressedMs = Date.now();
  let entry = null;
  for (const request of requests.length > 1 ? await inSafeOrder(requests) : requests) {
    entry = await send({ ...request, pressedMs });
    if (!["done", "refused"].includes(entry.state) || isOutdated(entry.problem)) break;
  }
  return entry;
}

/** Return the note below a form that says why its request isn't done, and offers other ways. */
export const failureNote = (text, ...buttons) =>
  warningNote(h("div", {}, h("p", {}, text), buttons), { role: "alert" });
