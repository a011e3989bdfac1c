// Layout around every view: navigation, user, language, theme, and the state of the connection.

import { affectedNotice } from "./affected_reservations.js";
import { broker, onBroker } from "./broker.js";
import { connection, onConnection } from "./connection.js";
import { h, setChildren, setProp, setText } from "./dom.js";
import { retryNow } from "./event_stream.js";
import { brief, clockExact } from "./format.js";
import { language, switchLanguage, t } from "./i18n.js";
import { icon } from "./icons.js";
import { driver, identity, isOperator, onIdentity, promptForName, signOut } from "./identity.js";
import { idleNotice } from "./idle_notice.js";
import { points } from "./point_store.js";
import { isDark, switchTheme } from "./settings.js";
import { toasts } from "./toast.js";

const VIEWS = [["", "map"], ["mine", "bolt"], ["trip", "trip"], ["operator", "operator"]];

/**
 * Build the layout. Returns `{main, setCurrent, end}`: the element for views; `setCurrent(view)` marks a view's link as the present
 * one.
 */
export function pageLayout(app, { onLanguage }) {
  const links = VIEWS.map(([view, symbol]) => h("a", { href: `#/${view}`, dataset: { view } }, icon(symbol), h("span", {}, t(`nav.${view || "map"}`))));
  const nav = h("nav", { class: "nav", "aria-label": t("nav.title") }, links);
  const indicator = h("span", { class: "light" });
  const status = h("p", { class: "link-state", role: "status" }, indicator, h("span", { class: "words" }));
  const userButton = h("button", { type: "button", class: "who", onclick: () => (identity.authentication ? signOut() : promptForName()) });
  const themeButton = h("button", { type: "button", class: "tool", onclick: () => { switchTheme(); drawTheme(); } });
  const languageButton = h("button", { type: "button", class: "tool", lang: language() === "en" ? "pt-BR" : "en", "aria-label": t("nav.language"), title: t("nav.language"), onclick: () => { switchLanguage(); onLanguage(); } }, language() === "en" ? "PT" : "EN");
  const skip = h("a", { class: "skip", href: "#main", onclick: (event) => { event.preventDefault(); main.focus(); } }, t("nav.skip"));
  const bar = h("header", { class: "bar-top" }, h("a", { class: "brand", href: "#/", "aria-label": "Recarga" }, h("span", { class: "logo" }, icon("bolt")), h("b", {}, "Recarga")), nav, h("div", { class: "tools" }, status, userButton, languageButton, themeButton));
  const bannerText = h("p", {}, h("span", {}), h("span", { "aria-hidden": "true" })); // the second changes every second
  const banner = h("div", { class: "notice lost", hidden: true, role: "alert" }, icon("warn"), bannerText, h("button", { type: "button", onclick: retryNow }, t("link.try_now")));
  const affected = affectedNotice();
  const idle = idleNotice();
  const main = h("main", { id: "main", tabindex: -1 });
  setChildren(app, skip, bar, h("div", { class: "notices" }, banner, affected.element, idle.element), main, toasts());

  function drawTheme() {
    setProp(themeButton, "aria-label", t(isDark() ? "nav.light" : "nav.dark"));
    setProp(themeButton, "title", t(isDark() ? "nav.light" : "nav.dark"));
    setChildren(themeButton, icon(isDark() ? "sun" : "moon"));
  }

  function drawUser() {
    const name = driver();
    setProp(userButton, "aria-label", identity.authentication ? t("session.leave", { name }) : t("driver.change", { name: name || t("driver.nobody") }));
    setProp(userButton, "title", userButton.getAttribute("aria-label"));
    setChildren(userButton, icon(identity.authentication ? "sign_out" : "person"), h("span", {}, name || t("driver.nobody")));
    links.find(({ dataset }) => dataset.view === "operator").hidden = !isOperator();
    nav.style.setProperty("--views", String(links.filter(({ hidden }) => !hidden).length));
  }

  function drawConnection() {
    indicator.className = `light ${connection.state}`;
    setText(status.lastChild, t(`link.${connection.state}`));
    setProp(status, "title", broker.isLive ? t("link.broker") : null);
    document.documentElement.classList.toggle("is-away", connection.state === "away");
    document.documentElement.classList.toggle("has-feed", broker.isLive);
    banner.hidden = connection.state !== "away";
    if (connection.state !== "away") return;
    const left = Math.max(0, (connection.retryAtMs ?? 0) - Date.now());
    const asOf = broker.isLive ? ` ${t("link.broker")}` : points.asOfMs > connection.sinceMs ? ` ${t("link.as_of", { when: clockExact(points.asOfMs) })}` : "";
    setText(bannerText.firstChild, `${t("link.gone", { when: clockExact(connection.sinceMs) })}${asOf} `);
    setText(bannerText.lastChild, left > 0 ? t("link.retry", { left: brief(left) }) : t("link.trying"));
  }

  const unsubscribes = [onConnection(drawConnection), onBroker(drawConnection), onIdentity(drawUser)];
  const timer = setInterval(() => connection.state === "away" && drawConnection(), 1000);
  drawTheme();
  drawUser();
  drawConnection();
  return {
    main,
    setCurrent(view) {
      for (const each of links) setProp(each, "aria-current", each.dataset.view === view ? "page" : null);
      affected.setCurrent(view);
    },
    end() {
      clearInterval(timer);
      affected.end();
      idle.end();
      unsubscribes.forEach((end) => end());
    },
  };
}
