// Sets the theme and the language before the first paint, so that the page does not flicker. Not a module: those run later.
(() => {
  let settings = {};
  try {
    settings = JSON.parse(localStorage.getItem("recarga.settings") ?? "{}");
  } catch {
    // storage is disabled or invalid: use the browser's preferences
  }
  const root = document.documentElement;
  if (settings.theme === "light" || settings.theme === "dark") root.dataset.theme = settings.theme;
  root.lang = settings.language ?? ((navigator.language ?? "en").toLowerCase().startsWith("pt") ? "pt-BR" : "en");

  // The texts of that language arrive while the main script is still loading.
  const texts = `texts/${root.lang === "pt-BR" ? "pt" : "en"}.first_visit.json`;
  const href = document.currentScript.getAttribute("src").replace("theme_init.js", texts);
  document.head.append(
    Object.assign(document.createElement("link"), { rel: "preload", as: "fetch", crossOrigin: "", href }),
  );
})();
