// Translations. The server sends each part of texts/en.json and texts/pt.json as a file of its own.

import { staticUrl } from "./page.js";
import { change } from "./settings.js";

const LANGUAGES = { en: {}, "pt-BR": {} }; // the texts that have been loaded
const PLURALS = { en: new Intl.PluralRules("en"), "pt-BR": new Intl.PluralRules("pt-BR") };
const loaded = new Set();

/** Load a part of a language's texts: `first_visit` or `later`. Throws if that fails. */
export async function loadTexts(part, tag = language()) {
  const path = `texts/${tag.slice(0, 2)}.${part}.json`;
  if (loaded.has(path)) return;
  const response = await fetch(staticUrl(path));
  if (!response.ok) throw new Error(`${path}: HTTP ${response.status}`);
  Object.assign(LANGUAGES[tag], await response.json());
  loaded.add(path);
}

/** Return the page's language as a BCP 47 tag. */
export const language = () => (document.documentElement.lang in LANGUAGES ? document.documentElement.lang : "en");

/** Switch to the other language. The caller has to draw the page again. Throws as `loadTexts` does. */
export async function switchLanguage() {
  const other = language() === "en" ? "pt-BR" : "en";
  await Promise.all([loadTexts("first_visit", other), loadTexts("later", other)]);
  document.documentElement.lang = other;
  change("language", other);
}

/**
 * Return the text of a key. `{name}` is a placeholder; with `n`, the plural form `key.one` or `key.other` is chosen.
 * @param {string} key
 * @param {Record<string, any>} [values]
 * @returns {string}
 */
export function t(key, values = {}) {
  const words = LANGUAGES[language()];
  const rule = "n" in values ? `${key}.${PLURALS[language()].select(values.n) === "one" ? "one" : "other"}` : key;
  const text = words[rule] ?? words[key];
  if (text === undefined) return key;
  return text.replaceAll(/\{(\w+)\}/g, (whole, name) => (name in values ? String(values[name]) : whole));
}

/** Return the text of a key, or null without one: nodes of newer versions may send codes that have no translation. */
export const tOrNull = (key, values) => (LANGUAGES[language()][key] === undefined ? null : t(key, values));
