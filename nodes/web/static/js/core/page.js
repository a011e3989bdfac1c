// The document around the views: its settings, static files and style sheets, and files that the user saves.

/** Return the URL of a file in the folder `static`. Not by `import.meta.url`, which changes when modules are joined. */
export const staticUrl = (path) =>
  new URL(path, /** @type {HTMLLinkElement} */ (document.querySelector("link[rel=icon]")).href);

/** Return a setting that the server has written into the page, or undefined. */
export const pageSetting = (name) => document.querySelector(`meta[name="recarga-${name}"]`)?.getAttribute("content");

/** Add a style sheet of the folder `static`. Resolves when it applies, or has failed. */
export const addStyles = (name) =>
  new Promise((resolve) => {
    const props = { rel: "stylesheet", href: staticUrl(name), onload: resolve, onerror: resolve };
    document.head.append(Object.assign(document.createElement("link"), props));
  });

/** Let the browser save a blob as a file. */
export function saveFile(blob, name) {
  const link = Object.assign(document.createElement("a"), { href: URL.createObjectURL(blob), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
