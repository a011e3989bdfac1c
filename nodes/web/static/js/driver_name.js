// Asks before a name becomes a second driver that differs from a known one only in case or accents.

import { get, query } from "./api.js";
import { openDialog } from "./dialog.js";
import { h } from "./dom.js";
import "./drivers_texts.js";
import { t } from "./i18n.js";

/** Resolve to the name to save: the typed one, or a known one that the user prefers; null if they cancel. Throws as `get` does. */
export async function settledName(typed) {
  const known = (await get(`/v1/drivers${query({ like: typed, limit: 5 })}`)).items.map(({ id }) => id);
  if (known.length === 0 || known.includes(typed)) return typed;
  const choice = (name, text, props) => h("button", { type: "button", onclick: () => dialog.close(name), ...props }, text);
  const uses = known.map((name, at) => choice(name, t("drivers.use_known", { name }), at === 0 ? { class: "primary", autofocus: true } : {}));
  const question = h("p", { id: "similar-name" }, t("drivers.similar", { typed, known: known.join(", ") }));
  const buttons = h("div", { class: "buttons" }, uses, choice(typed, t("drivers.use_new", { name: typed })), choice("", t("cancel")));
  const dialog = h("dialog", { class: "dialog", "aria-labelledby": question.id }, h("div", { class: "stack" }, question, buttons));
  return (await openDialog(dialog)) || null;
}
