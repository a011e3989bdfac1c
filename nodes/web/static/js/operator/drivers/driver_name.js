// Asks before a name becomes a second driver that differs from a known one only in case or accents.

import { get } from "../../core/api.js";
import { choose, closingButton, confirm } from "../../core/dialog.js";
import { t } from "../../core/i18n.js";
import { explain } from "../../core/problems.js";

/**
 * Resolve to the name to save: the typed one, or a known one that the user prefers; null if they cancel. Throws as `get` does.
 * `asksIfKnown`: a name that is exactly a known one needs a yes, too.
 */
export async function settledName(typed, asksIfKnown = false) {
  const known = (await get("/v1/drivers", { like: typed, limit: 5 })).items.map(({ id }) => id);
  if (asksIfKnown && known.includes(typed))
    return (await confirm(t("drivers.known", { name: typed }), t("drivers.known_yes"))) ? typed : null;
  if (known.length === 0 || known.includes(typed)) return typed;
  const uses = known.map((name, at) =>
    closingButton(t("drivers.use_known", { name }), name, at === 0 ? { class: "primary", autofocus: true } : {}),
  );
  const buttons = [uses, closingButton(t("drivers.use_new", { name: typed }), typed), closingButton(t("cancel"))];
  return (await choose(t("drivers.similar", { typed, known: known.join(", ") }), buttons)) || null;
}

/** Return why a request about a driver has failed. */
export const explainForDrivers = (error) => (error.kind === "forbidden" ? t("drivers.old_token") : explain(error));
