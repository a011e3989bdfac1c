// Translations.

import { en } from "./en.js";
import { pt } from "./pt.js";
import { change } from "./settings.js";

const LANGUAGES = { en, "pt-BR": pt };

/** Add the texts of a part that is loaded later, by language. */
export function addTexts(texts) {
  for (const [tag, words] of Object.entries(texts)) Object.assign(LANGUAGES[tag], words);
}

/** Return the page's language as a BCP 47 tag. */
export const language = () => (document.documentElement.lang in LANGUAGES ? document.documentElement.lang : "en");

/** Switch to the other language. The caller has to build the page again. */
export function switchLanguage() {
  document.documentElement.lang = language() === "en" ? "pt-BR" : "en";
  change("language", language());
}

/**
 * Return the text of a key. `{name}` is a placeholder; with `n`, the plural form `key.one` or `key.other` is chosen.
 */
export function t(key, values = {}) {
  const words = LANGUAGES[language()];
  const rule = "n" in values ? `${key}.${new Intl.PluralRules(language()).select(values.n) === "one" ? "one" : "other"}` : key;
  const text = words[rule] ?? words[key];
  if (text === undefined) return key;
  return text.replaceAll(/\{(\w+)\}/g, (whole, name) => (name in values ? String(values[name]) : whole));
}

/** Return the text of a key, or null without one: nodes of newer versions may send codes that have no translation. */
export const tOrNull = (key, values) => (LANGUAGES[language()][key] === undefined ? null : t(key, values));
