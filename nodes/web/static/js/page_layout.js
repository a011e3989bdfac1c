// Layout around every view: navigation, user, language, theme, and the state of the connection.

import { broker, onBroker } from "./core/broker.js";
import { connection, onConnection } from "./core/connection.js";
import { actionButton, h, insteadOfDefault, setChildren, setProp, setProps, setText } from "./core/dom.js";
import { retryNow } from "./core/event_stream.js";
import { brief, clockExact } from "./core/format.js";
import { language, switchLanguage, t } from "./core/i18n.js";
import { icon } from "./core/icons.js";
import { driver, identity, isOperator, onIdentity, promptForName, signOut } from "./core/identity.js";
import { points } from "./core/point_store.js";
import { isDark, switchTheme } from "./core/settings.js";
import { toast, toasts } from "./core/toast.js";
import { affectedNotice, idleNotice, noticeBar } from "./driver/notices.js";
import { requestStrip } from "./request_strip.js";

const VIEWS = [
  ["", "map"],
  ["mine", "bolt"],
  ["trip", "trip"],
  ["operator", "operator"],
];

/**
 * Build the layout. Returns `{main, setCurrent, end}`: the element for views; `setCurrent(view)` marks a view's link as the present
 * one.
 */
export function pageLayout(app, { onLanguage }) {
  const links = VIEWS.map(([view, symbol]) =>
    h("a", { href: `#/${view}`, dataset: { view } }, icon(symbol), h("span", {}, t(`nav.${view || "map"}`))),
  );
  const nav = h("nav", { class: "nav", "aria-label": t("nav.title") }, links);
  const indicator = h("span", { class: "light" });
  const status = h("p", { class: "link-state", role: "status" }, indicator, h("span", { class: "words" }));
  const userButton = actionButton([], () => (identity.authentication ? signOut() : promptForName()), { class: "who" });
  const themeButton = actionButton(
    [],
    () => {
      switchTheme();
      drawTheme();
    },
    { class: "tool" },
  );
  const languageButton = actionButton(
    language() === "en" ? "PT" : "EN",
    () => switchLanguage().then(onLanguage, () => toast(t("problem.unreachable"), "bad")),
    {
      class: "tool",
      lang: language() === "en" ? "pt-BR" : "en",
      "aria-label": t("nav.language"),
      title: t("nav.language"),
    },
  );
  const skip = h("a", { class: "skip", href: "#main", onclick: insteadOfDefault(() => main.focus()) }, t("nav.skip"));
  const bar = h(
    "header",
    { class: "bar-top" },
    h(
      "a",
      { class: "brand", href: "#/", "aria-label": "Recarga" },
      h("span", { class: "logo" }, icon("bolt")),
      h("b", {}, "Recarga"),
    ),
    nav,
    h("div", { class: "tools" }, status, userButton, languageButton, themeButton),
  );
  const bannerText = h("p", {}, h("span", {}), h("span", { "aria-hidden": "true" })); // the second changes every second
  const banner = noticeBar("lost", "warn", bannerText, actionButton(t("link.try_now"), retryNow));
  const affected = affectedNotice();
  const idle = idleNotice();
  const requests = requestStrip();
  const main = h("main", { id: "main", tabindex: -1 });
  setChildren(
    app,
    skip,
    bar,
    h("div", { class: "notices" }, banner, affected.element, idle.element, requests.element),
    main,
    toasts(),
  );

  function drawTheme() {
    setProps(themeButton, {
      "aria-label": t(isDark() ? "nav.light" : "nav.dark"),
      title: t(isDark() ? "nav.light" : "nav.dark"),
    });
    setChildren(themeButton, icon(isDark() ? "sun" : "moon"));
  }

  function drawUser() {
    const name = driver();
    setProp(
      userButton,
      "aria-label",
      identity.authentication ? t("session.leave", { name }) : t("driver.change", { name: name || t("driver.nobody") }),
    );
    setProp(userButton, "title", userButton.getAttribute("aria-label"));
    setChildren(
      userButton,
      icon(identity.authentication ? "sign_out" : "person"),
      h("span", {}, name || t("driver.nobody")),
    );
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
    const hasUnknown = points.all().some((point) => point.status === "UNKNOWN");
    const asOf = broker.isLive
      ? ` ${t(hasUnknown ? "link.broker_partly" : "link.broker")}`
      : points.asOfMs > connection.sinceMs
        ? ` ${t("link.as_of", { when: clockExact(points.asOfMs) })}`
        : "";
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
      requests.end();
      for (const end of unsubscribes) end();
    },
  };
}
