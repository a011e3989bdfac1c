// Progress of a request in the outbox.

import { h, linkButton, setChildren } from "./dom.js";
import { brief } from "./format.js";
import { t } from "./i18n.js";
import { warningNote } from "./icons.js";
import { isOpen, markReported, markUnreported, onOutbox, withdraw } from "./outbox.js";
import { explain, explainFailure } from "./problems.js";

/** Return an element that shows an entry's progress until it has finished; then the element is empty. */
function progress(entry) {
  const text = h("span", {});
  const stop = linkButton(t("outbox.stop"), () => withdraw(entry));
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
    const words = {
      sending: entry.tries > 1 ? t("outbox.again", { tries: entry.tries }) : t("outbox.sending"),
      waiting: `${explain(entry.problem)} ${t("outbox.waiting", { left: brief(left) })}`,
      deciding: t("outbox.deciding"),
    };
    text.textContent = words[entry.state];
    if (element.firstChild === null)
      setChildren(element, h("span", { class: "spinner", "aria-hidden": "true" }), text, stop);
    stop.hidden = entry.tries < 2;
    if (entry.state === "waiting") timer = setTimeout(update, 1000);
  }
  const unlisten = onOutbox((changed) => changed === entry && update());
  update();
  return element;
}

/**
 * Show an entry's progress in `place`, and resolve when it is no longer open. Closing the dialog around `place` withdraws
 * the request. If the user can't see the response in this view, the strip of requests announces it.
 */
export async function showProgress(place, entry) {
  const dialog = place.closest("dialog");
  dialog?.addEventListener("close", () => withdraw(entry));
  if (dialog?.open === false) withdraw(entry);
  let hasLeft = false;
  const leave = () => (hasLeft = true);
  addEventListener("hashchange", leave);
  setChildren(place, progress(entry));
  await entry.finished;
  removeEventListener("hashchange", leave);
  const isGone = !place.isConnected || place.closest("[hidden]") !== null;
  const isUnseen = isGone && (entry.state === "refused" || (entry.state === "done" && hasLeft));
  if (isUnseen) markUnreported(entry);
  else markReported(entry);
}

/** Return a note on a withdrawn request. The note goes when the strip of requests announces the result. */
export function withdrawnNote(entry) {
  const note = warningNote(h("p", {}, explainFailure(entry)), { role: "alert" });
  if (entry.state === "withdrawn") entry.settled.then(() => note.remove());
  return note;
}
