// Loads views, texts and style sheets that are not part of a first visit.

import { actionButton, h, setChildren, staticUrl } from "./dom.js";
import { loadTexts, t } from "./i18n.js";

const views = new Map(); // by the function that has loaded them

/**
 * Show the `view` of the module that `load()` imports, at once if it has been loaded before.
 * Returns a function that ends it, also before it has arrived.
 */
export function lazyView(place, load, ...values) {
  if (views.has(load)) return views.get(load)(place, ...values) ?? (() => {});
  let isOver = false;
  let end;
  const reload = actionButton(t("link.try_now"), () => location.reload()); // browsers remember a failed import
  setChildren(
    place,
    h("p", { class: "empty loading-view", role: "status" }, h("span", { class: "spinner" }), t("loading")),
  );
  Promise.all([load(), loadTexts("later")]).then(
    ([{ view }]) => {
      views.set(load, view);
      if (isOver) return;
      end = view(setChildren(place), ...values);
      place.querySelector("h1")?.focus({ preventScroll: true });
    },
    () =>
      isOver ||
      setChildren(place, h("div", { class: "empty", role: "alert" }, h("p", {}, t("problem.unreachable")), reload)),
  );
  return () => {
    isOver = true;
    end?.();
  };
}

/** Add a style sheet of the folder `static`. Resolves when it applies, or has failed. */
export const addStyles = (name) =>
  new Promise((resolve) => {
    document.head.append(h("link", { rel: "stylesheet", href: staticUrl(name), onload: resolve, onerror: resolve }));
  });
