// Buttons that send a request about a booking, with its progress and result beside them.

import { confirm } from "../core/dialog.js";
import { actionButton, errorText, outcomeArea, setChildren } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { icon } from "../core/icons.js";
import { inSafeOrder, isOutdated } from "../core/if_unchanged.js";
import { submit } from "../core/outbox.js";
import { askAgain } from "../core/present_booking.js";
import { failureText, showProgress } from "../core/progress.js";
import { toast } from "../core/toast.js";
import { refreshBookings } from "./bookings.js";

/**
 * Return `{button, outcome}`. `request()` returns the request for the outbox, several requests to send in order, or an
 * error text; `onDone(answer)` gets the last response. `question()` returns what to ask before: `[question, yes, no]`.
 * If a booking has changed meanwhile, `request` and `question` are called again, with the present booking.
 */
export function requestButton(label, request, onDone, { className = "", symbol = null, question = null } = {}) {
  const outcome = outcomeArea();
  const button = actionButton([symbol !== null && icon(symbol), label], () => act(), { class: className });
  async function act(present = undefined, note = null) {
    const prepared = request(present);
    if (typeof prepared === "string") {
      refuse(prepared);
      return;
    }
    if (question !== null) {
      const [text, yes, no] = question(present);
      if (!(await confirm(text, yes, no, note))) return;
    }
    await send([prepared].flat());
  }
  async function send(requests) {
    button.disabled = true;
    const entry = await sendInOrder(requests, outcome);
    button.disabled = false;
    setChildren(outcome);
    if (entry.state === "done") onDone(entry.answer);
    else if (isOutdated(entry.problem)) {
      await refreshBookings();
      await askAgain(entry.before, act);
    } else {
      const rest = requests.slice(requests.findIndex(({ path }) => path === entry.path));
      refuse(failureText(entry, () => send(rest)));
    }
  }
  const refuse = (why) => setChildren(outcome, errorText(why));
  return { button, outcome };
}

/** Send the requests of one press, until one is stopped or its booking has changed. Resolves to the last entry. */
async function sendInOrder(requests, outcome) {
  const pressedMs = Date.now();
  let entry = null;
  for (const prepared of requests.length > 1 ? await inSafeOrder(requests) : requests) {
    entry = submit({ ...prepared, pressedMs });
    await showProgress(outcome, entry);
    if (!["done", "refused"].includes(entry.state) || isOutdated(entry.problem)) break;
  }
  return entry;
}

/** Return the button that loads and opens the dialog to move a reservation. `held()` returns the reservation as it is now. */
export const moveButton = (label, held) =>
  actionButton(t(label), () =>
    import("./move_dialog.js").then(
      ({ moveDialog }) => moveDialog(held()),
      () => toast(t("problem.unreachable")),
    ),
  );
