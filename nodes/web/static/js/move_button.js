// Button that opens the dialog to move a reservation, which is not part of a first visit.

import { h } from "./dom.js";
import { t } from "./i18n.js";
import { toast } from "./toast.js";

/** `held()` returns the reservation as it is now. */
export const moveButton = (label, held) =>
  h("button", { type: "button", onclick: () => import("./move_dialog.js").then(({ moveDialog }) => moveDialog(held()), () => toast(t("problem.unreachable"))) }, t(label));
