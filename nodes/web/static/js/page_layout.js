// Layout around every view: navigation, user, language, theme, and the state of the connection.

import { h } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { broker } from "./core/broker.js";
import { connection } from "./core/connection.js";
import { retryNow } from "./core/event_stream.js";
import { brief, clockExact, joinWords } from "./core/format.js";
import { language, switchLanguage, t } from "./core/i18n.js";
import { driver, identity, isOperator, promptForName, signOut } from "./core/identity.js";
import { points } from "./core/point_store.js";
import { isDark, switchTheme } from "./core/settings.js";
import { redraw } from "./core/store.js";
import { toast, toasts } from "./core/toast.js";
import { Dialogs } from "./core/ui/dialog.js";
import { actionButton, insteadOfDefault } from "./core/ui/elements.js";
import { useClock } from "./core/ui/hooks.js";
import { icon, noticeBar } from "./core/ui/icons.js";
import { AffectedNotice, IdleNotice, RetiredNotice } from "./driver/notices.js";
import { RequestStrip } from "./request_strip.js";

const LINKS = [
  ["", "map"],
  ["mine", "bolt"],
  ["trip", "trip"],
  ["operator", "operator"],
];

/** The whole page, with the present view as its children. */
export function PageLayout({ view, markedLink, children }) {
  const skip = insteadOfDefault(() => document.getElementById("main").focus());
  const notices = [h(OutageNotice), h(AffectedNotice, { isListed: view === "mine" }), h(RetiredNotice), h(IdleNotice)];
  return [
    h("a", { class: "skip", href: "#main", onClick: skip }, t("nav.skip")),
    h(TopBar, { markedLink }),
    h("div", { class: "notices" }, notices, h(RequestStrip)),
    h("main", { id: "main", tabindex: -1 }, children),
    h(Toasts),
    h(Dialogs),
  ];
}

function TopBar({ markedLink }) {
  const logo = h("span", { class: "logo" }, icon("bolt"));
  return h(
    "header",
    { class: "bar-top" },
    h("a", { class: "brand", href: "#/", "aria-label": "Recarga" }, logo, h("b", {}, "Recarga")),
    h(Navigation, { markedLink }),
    h("div", { class: "tools" }, h(ConnectionLight), h(UserButton), h(LanguageButton), h(ThemeButton)),
  );
}

function Navigation({ markedLink }) {
  const offered = LINKS.filter(([view]) => view !== "operator" || isOperator());
  function link([view, symbol]) {
    const props = { href: `#/${view}`, "data-view": view, "aria-current": view === markedLink ? "page" : null };
    return h("a", props, icon(symbol), h("span", {}, t(`nav.${view || "map"}`)));
  }
  const style = { "--views": offered.length };
  return h("nav", { class: "nav", "aria-label": t("nav.title"), style }, offered.map(link));
}

/** The state of the connection. The style sheets learn it from the document's classes. */
function ConnectionLight() {
  useLayoutEffect(() => {
    document.documentElement.classList.toggle("is-away", connection.state === "away");
    document.documentElement.classList.toggle("has-feed", broker.isLive);
  });
  return h(
    "p",
    { class: "link-state", role: "status", title: broker.isLive ? t("link.broker") : null },
    h("span", { class: `light ${connection.state}` }),
    h("span", { class: "words" }, t(`link.${connection.state}`)),
  );
}

const tool = (content, label, onClick, props) =>
  actionButton(content, onClick, { class: "tool", "aria-label": label, title: label, ...props });

function UserButton() {
  const name = driver() || t("driver.nobody");
  const content = (symbol) => [icon(symbol), h("span", {}, name)];
  return identity.authentication
    ? tool(content("sign_out"), t("session.leave", { name: driver() }), signOut, { class: "who" })
    : tool(content("person"), t("driver.change", { name }), () => promptForName(), { class: "who" });
}

function LanguageButton() {
  const [label, lang] = language() === "en" ? ["PT", "pt-BR"] : ["EN", "en"];
  const press = () => switchLanguage().then(redraw, () => toast(t("problem.unreachable"), "bad"));
  return tool(label, t("nav.language"), press, { lang });
}

function ThemeButton() {
  function press() {
    switchTheme();
    redraw();
  }
  return isDark() ? tool(icon("sun"), t("nav.light"), press) : tool(icon("moon"), t("nav.dark"), press);
}

function OutageNotice() {
  const isAway = connection.state === "away";
  useClock(isAway && 1000);
  const leftMs = (connection.retryAtMs ?? 0) - Date.now();
  const countdown = leftMs > 0 ? t("link.retry", { left: brief(leftMs) }) : t("link.trying");
  const content = isAway && [h("span", {}, `${outageText()} `), h("span", { "aria-hidden": "true" }, countdown)];
  return noticeBar("lost", "warn", content, actionButton(t("link.try_now"), retryNow));
}

/** Return since when no server responds, and how recent the shown points are. */
function outageText() {
  const since = t("link.gone", { when: clockExact(connection.sinceMs) });
  if (!broker.isLive)
    return joinWords([
      since,
      points.asOfMs > connection.sinceMs && t("link.as_of", { when: clockExact(points.asOfMs) }),
    ]);
  const hasUnknown = points.all().some((point) => point.status === "UNKNOWN");
  return joinWords([since, t(hasUnknown ? "link.broker_partly" : "link.broker")]);
}

function Toasts() {
  const line = (each) => h("p", { key: each, class: `toast ${each.kind}` }, each.text);
  return h("div", { class: "toasts", role: "status", "aria-live": "polite" }, toasts().map(line));
}
