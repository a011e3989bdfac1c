// Progress of a request in the outbox.

import { h, linkButton, setChildren } from "./dom.js";
import { brief } from "./format.js";
import { t } from "./i18n.js";
import { abandon, onOutbox } from "./outbox.js";
import { explain } from "./problems.js";

/** Return an element that shows an entry's progress until it has finished; then the element is empty. */
function progress(entry) {
  const text = h("span", {});
  const stop = linkButton(t("outbox.stop"), () => abandon(entry));
  const element = h("div", { class: "progress", role: "status" });
  let timer = null;

  function update() {
    clearTimeout(timer);
    if (!["sending", "waiting", "deciding"].includes(entry.state)) {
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

/** Show an entry's progress in `place`, and resolve when it has finished. */
export async function showProgress(place, entry) {
  setChildren(place, progress(entry));
  await entry.finished;
}
