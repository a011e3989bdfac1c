// Button that sends a request, with its progress and result beside it.

import { confirm } from "./dialog.js";
import { h, setChildren } from "./dom.js";
import { icon } from "./icons.js";
import { submit } from "./outbox.js";
import { explainFailure } from "./problems.js";
import { progress } from "./progress.js";

/**
 * Return `{button, outcome}`. `request()` returns the request for the outbox, or an error text; `onDone(answer)` gets
 * the response. `question()` returns what to ask before: `[question, yes, no]`.
 */
export function requestButton(label, request, onDone, { className = "", symbol = null, question = null } = {}) {
  const outcome = h("div", { class: "outcome", "aria-live": "polite" });
  const button = h("button", { type: "button", class: className, onclick: act }, symbol !== null && icon(symbol), label);
  async function act() {
    const prepared = request();
    if (typeof prepared === "string") {
      refuse(prepared);
      return;
    }
    if (question !== null && !(await confirm(...question()))) return;
    button.disabled = true;
    const entry = submit(prepared);
    setChildren(outcome, progress(entry));
    await entry.finished;
    button.disabled = false;
    setChildren(outcome);
    if (entry.state === "done") onDone(entry.answer);
    else refuse(explainFailure(entry));
  }
  const refuse = (why) => setChildren(outcome, h("p", { class: "error", role: "alert" }, why));
  return { button, outcome };
}
