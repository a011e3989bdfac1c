// Loads views and texts that are not part of a first visit.

import { h } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { loadTexts, t } from "../i18n.js";
import { redraw } from "../store.js";
import { actionButton } from "./elements.js";

const views = new Map(); // by the function that has loaded them

/** Move the focus to the page's heading, so that screen readers announce the new view. */
export const focusHeading = () =>
  /** @type {HTMLElement} */ (document.querySelector("main h1"))?.focus({ preventScroll: true });

/** Return what stands in place of a view that isn't there yet. */
export const loadingView = () =>
  h("p", { class: "empty loading-view", role: "status" }, h("span", { class: "spinner" }), t("loading"));

/** Return the module that `load()` imports once it `isNeeded`; null until it has arrived, and while it isn't needed. */
export function useModule(isNeeded, load, onError = () => {}) {
  const [module, setModule] = useState(null);
  useLayoutEffect(() => {
    if (isNeeded) load().then(setModule, onError);
  }, [isNeeded]);
  return isNeeded ? module : null;
}

/** The component `View` of the module that `load()` imports, with the other props. */
export function LazyView({ load, ...props }) {
  const [hasFailed, setFailed] = useState(false);
  const View = views.get(load);
  useLayoutEffect(() => {
    if (View === undefined) loadView(load).catch(() => setFailed(true));
    else focusHeading();
  }, [load, View]);
  if (View !== undefined) return h(View, props);
  if (!hasFailed) return loadingView();
  const reload = actionButton(t("link.try_now"), () => location.reload()); // browsers remember a failed import
  return h("div", { class: "empty", role: "alert" }, h("p", {}, t("problem.unreachable")), reload);
}

async function loadView(load) {
  const [module] = await Promise.all([load(), loadTexts("later")]);
  views.set(load, module.View);
  redraw();
}
