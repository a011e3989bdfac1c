// Buttons that send a request about a booking, with its progress and result beside them.

import { h } from "preact";
import { useState } from "preact/hooks";
import { isOutdated } from "../core/if_unchanged.js";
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
 * - `request()` returns the request for the outbox, or an error text.
 * - `question()` returns what to ask before: `[question, yes, no, content]`.
 * - `onDone(entry)` is called after the response; `look` is the button's class.
 *
 * If the request's booking `before` has changed meanwhile, the user is told. With a question, `request` and `question` are
 * called again, with the present booking.
 */
export function useRequestButton(label, options) {
  const latest = useLatest(options);
  const { entry, isSending, send, clear } = useRequest();
  const [flaw, setFlaw] = useState("");

  async function act(present = undefined, note = null) {
    const { request, question } = latest.current;
    const prepared = request(present);
    if (typeof prepared === "string") return setFlaw(prepared);
    const [text, yes, no, content] = question?.(present) ?? [];
    if (text === undefined || (await confirm(text, yes, no, note ?? content))) await sendPrepared(prepared);
  }

  async function sendPrepared(request) {
    const { before } = request;
    setFlaw("");
    const sent = await send(request);
    if (sent.state === "done") return latest.current.onDone?.(sent);
    if (!isOutdated(sent.problem)) return;
    if (before) clear();
    await refreshBookings();
    if (before) await askAgain(before, latest.current.question && act);
  }

  const press = () => isSending || act();
  return {
    button: actionButton(label, press, { class: options.look, disabled: isSending }),
    outcome: outcomeArea(flaw ? errorText(flaw) : progressOrFailure(entry, () => sendPrepared(entry))),
    press,
    entry,
  };
}

/** Return the note below a form that says why its request isn't done, and offers other ways. */
export const failureNote = (text, ...buttons) =>
  warningNote(h("div", {}, h("p", {}, text), buttons), { role: "alert" });
