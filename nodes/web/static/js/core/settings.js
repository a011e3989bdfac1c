// Settings in the browser's local storage: theme, language, driver's name. Tokens are never stored.

const PREFIX = "recarga.";

/** Return a stored value, or the fallback if there is none, if it is invalid, or if storage is disabled. */
export function recall(name, fallback) {
  try {
    const text = localStorage.getItem(PREFIX + name);
    return text === null ? fallback : (JSON.parse(text) ?? fallback);
  } catch {
    return fallback;
  }
}

/** Store a value; null deletes it. A user's values belong in `user_data.js`. */
export function keep(name, value) {
  try {
    if (value === null) localStorage.removeItem(PREFIX + name);
    else localStorage.setItem(PREFIX + name, JSON.stringify(value));
  } catch {
    // storage is full or disabled: the value lasts as long as the page
  }
}

/** Return the names of all stored values. */
export function storedNames() {
  try {
    return Object.keys(localStorage)
      .filter((key) => key.startsWith(PREFIX))
      .map((key) => key.slice(PREFIX.length));
  } catch {
    return []; // storage is disabled
  }
}

const settings = { theme: null, language: null, driver: "", ...recall("settings", {}) };

/** Return a setting. */
export const setting = (name) => settings[name];

/** Change a setting. */
export function change(name, value) {
  settings[name] = value;
  keep("settings", settings);
}

/** Whether the page is dark, by the user's choice or the system's. */
export function isDark() {
  if (settings.theme !== null) return settings.theme === "dark";
  return matchMedia("(prefers-color-scheme: dark)").matches;
}

/** Switch between the light and the dark theme. */
export function switchTheme() {
  change("theme", isDark() ? "light" : "dark");
  document.documentElement.dataset.theme = settings.theme;
}
