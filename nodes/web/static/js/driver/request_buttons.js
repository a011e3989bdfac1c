// Buttons that send a request about a booking, with its progress and result beside them.

import { confirm } from "../core/dialog.js";
import { actionButton, errorText, outcomeArea, setChildren } from "../core/dom.js";
import { t } from "../core/i18n.js";
import { icon } from "../core/icons.js";
import { submit } from "../core/outbox.js";
import { failureText, showProgress } from "../core/progress.js";
import { toast } from "../core/toast.js";

/**
 * Return `{button, outcome}`. `request()` returns the request for the outbox, or an error text; `onDone(answer)` gets
 * the response. `question()` returns what to ask before: `[question, yes, no]`.
 */
export function requestButton(label, request, onDone, { className = "", symbol = null, question = null } = {}) {
  const outcome = outcomeArea();
  const button = actionButton([symbol !== null && icon(symbol), label], act, { class: className });
  async function act() {
    const prepared = request();
    if (typeof prepared === "string") {
      refuse(prepared);
      return;
    }
    if (question !== null && !(await confirm(...question()))) return;
    await send(prepared);
  }
  async function send(prepared) {
    button.disabled = true;
    const entry = submit(prepared);
    await showProgress(outcome, entry);
    button.disabled = false;
    setChildren(outcome);
    if (entry.state === "done") onDone(entry.answer);
    else refuse(failureText(entry, () => send(prepared)));
  }
  const refuse = (why) => setChildren(outcome, errorText(why));
  return { button, outcome };
}

/** Return the button that loads and opens the dialog to move a reservation. `held()` returns the reservation as it is now. */
export const moveButton = (label, held) =>
  actionButton(t(label), () =>
    import("./move_dialog.js").then(
      ({ moveDialog }) => moveDialog(held()),
      () => toast(t("problem.unreachable")),
    ),
  );
