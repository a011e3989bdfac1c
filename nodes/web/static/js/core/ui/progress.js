// Sends a press's request through the outbox, and shows its progress or its failure.

import { h } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { brief } from "../format.js";
import { t } from "../i18n.js";
import { onIdentity } from "../identity.js";
import { isOpen, stop, submit } from "../outbox.js";
import { explainOutcome, explainProblem } from "../problems.js";
import { useDialog } from "./dialog.js";
import { actionButton, linkButton } from "./elements.js";
import { useClock } from "./hooks.js";

/**
 * Return `{entry, isSending, send, clear}`. `send(request)` submits a request, and resolves to its entry when that is no
 * longer open. `entry` is the latest one, or null. Closing the dialog around the component stops the request.
 */
export function useRequest() {
  const [entry, setEntry] = useState(null);
  const dialog = useDialog();
  // A refusal no longer applies when the user has another name, has signed in again, or is no longer blocked.
  useLayoutEffect(() => onIdentity(() => entry?.state === "refused" && setEntry(null)), [entry]);
  function send(request) {
    const submitted = submit(request);
    setEntry(submitted);
    dialog?.closed.then(() => stop(submitted));
    return submitted.finished;
  }
  return { entry, isSending: isOpen(entry), send, clear: () => setEntry(null) };
}

/** The progress of an open entry. Editing the form around it stops the request. */
export function Progress({ entry }) {
  const element = useRef(null);
  useClock(1000);
  useLayoutEffect(() => stopOnEdit(element.current, entry), [entry]);
  return h(
    "div",
    { ref: element, class: "progress", role: "status" },
    h("span", { class: "spinner", "aria-hidden": "true" }),
    h("span", {}, progressText(entry)),
    entry.tries > 1 && linkButton(t("outbox.stop"), () => stop(entry)),
  );
}

function progressText(entry) {
  const { state, tries, retryAtMs, mayHaveArrived } = entry;
  if (state === "deciding") return t("outbox.deciding");
  if (state === "sending") return tries > 1 ? t("outbox.again", { tries }) : t("outbox.sending");
  // A problem's own advice, such as another point, could lead to a second booking.
  const why = mayHaveArrived ? t("outbox.unanswered") : explainProblem(entry);
  return `${why} ${t("outbox.waiting", { left: brief(retryAtMs - Date.now()) })}`;
}

/** Stop a request when the user edits the form around its progress. Returns a function that ends the listening. */
function stopOnEdit(progress, entry) {
  function stopIfEdited({ type, target }) {
    const isChoice = target.closest("button:not([type=submit])") !== null && !progress.contains(target);
    if (type === "click" && !isChoice) return;
    entry.isEdited = true;
    stop(entry);
  }
  const listening = new AbortController();
  const { signal } = listening;
  const form = progress.closest("form");
  // The press that has sent the request is past its capture phase. An input has to reach its field first, because the
  // stop draws the page, which would put the former value back.
  form?.addEventListener("click", stopIfEdited, { signal, capture: true });
  form?.addEventListener("input", stopIfEdited, { signal });
  return () => listening.abort();
}

/** Whether an entry of `useRequest` has ended without being done in time. */
export const hasFailed = (entry) => entry !== null && !isOpen(entry) && (entry.state !== "done" || entry.isLate);

/**
 * Return an inline element that says why a request isn't done, or that it has taken effect after all. For a stopped
 * request it offers "Try again", which calls `again` or else submits the form.
 */
export function failureText(entry, again = ({ target }) => target.form.requestSubmit()) {
  const mayRepeat = !["done", "refused"].includes(entry.state) && !entry.isEdited;
  return h(
    "span",
    { class: "failure" },
    explainOutcome(entry),
    mayRepeat && actionButton(t("outbox.try_again"), again),
  );
}

/** Return what belongs in the `outcomeArea` beside a request's button: its progress, or its failure. */
export function progressOrFailure(entry, again) {
  if (isOpen(entry)) return h(Progress, { entry });
  return (
    hasFailed(entry) &&
    h("p", { class: entry.state === "done" ? null : "error", role: "alert" }, failureText(entry, again))
  );
}
