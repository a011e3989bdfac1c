// Shows a view whose modules are not part of a first visit.

import { h, setChildren } from "./dom.js";
import { t } from "./i18n.js";

/** Show the view that `loading` resolves to. Returns a function that ends it, also before it has arrived. */
export function lazyView(place, loading, ...values) {
  let isOver = false;
  let end;
  const reload = h("button", { type: "button", onclick: () => location.reload() }, t("link.try_now")); // browsers remember a failed import
  loading.then(
    (view) => {
      if (isOver) return;
      end = view(place, ...values);
      place.querySelector("h1")?.focus({ preventScroll: true });
    },
    () => isOver || setChildren(place, h("div", { class: "empty", role: "alert" }, h("p", {}, t("problem.unreachable")), reload)),
  );
  return () => {
    isOver = true;
    end?.();
  };
}
