// Progress of a request in the outbox.

import { actionButton, h, linkButton, setChildren } from "./dom.js";
import { brief } from "./format.js";
import { t } from "./i18n.js";
import { isOpen, onOutbox, stop } from "./outbox.js";
import { explain, explainFailure } from "./problems.js";

/** Return an element that shows an entry's progress until it has finished; then the element is empty. */
function progress(entry) {
  const text = h("span", {});
  const stopButton = linkButton(t("outbox.stop"), () => stop(entry));
  const element = h("div", { class: "progress", role: "status" });
  let timer = null;

  function update() {
    clearTimeout(timer);
    if (!isOpen(entry)) {
      unlisten();
      setChildren(element);
      return;
    }
    const left = Math.max(0, (entry.retryAtMs ?? 0) - Date.now());
    // A problem's own advice, such as another point, could lead to a second booking.
    const why = entry.mayHaveArrived ? t("outbox.unanswered") : explain(entry.problem);
    const words = {
      sending: entry.tries > 1 ? t("outbox.again", { tries: entry.tries }) : t("outbox.sending"),
      waiting: `${why} ${t("outbox.waiting", { left: brief(left) })}`,
      deciding: t("outbox.deciding"),
    };
    text.textContent = words[entry.state];
    if (element.firstChild === null)
      setChildren(element, h("span", { class: "spinner", "aria-hidden": "true" }), text, stopButton);
    stopButton.hidden = entry.tries < 2;
    if (entry.state === "waiting") timer = setTimeout(update, 1000);
  }
  const unlisten = onOutbox((changed) => changed === entry && update());
  update();
  return element;
}

/**
 * Show an entry's progress in `place`, and resolve when it is no longer open. Closing the dialog around `place` stops the
 * request, and so does editing the form around it.
 */
export async function showProgress(place, entry) {
  function stopIfEdited({ type, target }) {
    const isChoice = target.closest("button:not([type=submit])") !== null && !place.contains(target);
    if (type === "click" && !isChoice) return;
    entry.isEdited = true;
    stop(entry);
  }
  const listening = new AbortController();
  const options = { capture: true, signal: listening.signal }; // the press itself is past its capture phase
  const dialog = place.closest("dialog");
  dialog?.addEventListener("close", () => stop(entry), options);
  if (dialog?.open === false) stop(entry);
  for (const type of ["input", "click"]) place.closest("form")?.addEventListener(type, stopIfEdited, options);
  setChildren(place, progress(entry));
  await entry.finished;
  listening.abort();
}

/**
 * Return an inline element that says why a request isn't done. For a stopped request it offers "Try again", which calls
 * `again` or else submits the form, and it shows a response that comes late.
 */
export function failureText(entry, again = ({ target }) => target.form.requestSubmit()) {
  const element = h("span", { class: "failure" });
  function update() {
    const mayRepeat = ["unsent", "unconfirmed"].includes(entry.state) && !entry.isEdited;
    const text = entry.state === "done" ? t("outbox.done") : explainFailure(entry);
    setChildren(element, text, mayRepeat && actionButton(t("outbox.try_again"), again));
  }
  const unlisten = onOutbox((changed) => {
    if (!element.isConnected) unlisten();
    else if (changed === entry) update();
  });
  update();
  return element;
}
