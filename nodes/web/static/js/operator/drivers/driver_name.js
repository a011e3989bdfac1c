// Asks before a name becomes a second driver that differs from a known one only in case or accents.

import { get, missingNodes } from "../../core/api.js";
import { t } from "../../core/i18n.js";
import { normalName } from "../../core/identity.js";
import { explain, silenceText } from "../../core/problems.js";
import { choose, closingButton, confirm } from "../../core/ui/dialog.js";

/**
 * Resolve to the name to save: the typed one, or a known one that the user prefers; null if they cancel. Throws as `get` does.
 * `asksIfKnown`: a name that is exactly a known one needs a yes, too. So does a name that a missing node may know,
 * and with `asksIfNew` a name that is like no other.
 */
export async function settledName(typed, { asksIfKnown = false, asksIfNew = false } = {}) {
  const page = await get("/v1/drivers", { like: typed, limit: 5 });
  const known = page.items.map(({ id }) => id);
  const name = known.includes(typed) ? typed : normalName(typed);
  if (asksIfKnown && known.includes(name))
    return (await confirm(t("drivers.known", { name }), t("drivers.known_yes"))) ? name : null;
  if (known.includes(name)) return name;
  if (page.missing.length > 0) {
    const values = { name, why: silenceText(missingNodes(page)) };
    const question = t(asksIfKnown ? "drivers.unchecked_link" : "drivers.unchecked", values);
    if (!(await confirm(question, t("drivers.unchecked_yes")))) return null;
  }
  if (known.length === 0) {
    const needsYes = asksIfNew && page.missing.length === 0;
    return !needsYes || (await confirm(t("drivers.new_ask", { name }), t("drivers.use_new", { name }))) ? name : null;
  }
  const uses = known.map((other, at) =>
    closingButton(
      t("drivers.use_known", { name: other }),
      other,
      at === 0 ? { class: "primary", autofocus: true } : {},
    ),
  );
  const buttons = [uses, closingButton(t("drivers.use_new", { name }), name), closingButton(t("cancel"))];
  return choose(t("drivers.similar", { typed, known: known.join(", ") }), buttons);
}

/** Return why a request about a driver has failed. */
export const explainForDrivers = (error) => (error.kind === "forbidden" ? t("drivers.old_token") : explain(error));
