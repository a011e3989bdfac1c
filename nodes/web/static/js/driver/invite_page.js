// What an invitation's link opens. Only the button uses the link up: some messengers run a page's scripts for their preview.

import { call, get, Problem } from "../core/api.js";
import { actionButton, errorText, h, primaryButton, setChildren, setText, softText, stack } from "../core/dom.js";
import { date } from "../core/format.js";
import { t } from "../core/i18n.js";
import { userOf } from "../core/identity.js";
import { addStyles } from "../core/lazy_view.js";
import { hasOpenRequests } from "../core/outbox.js";
import { explain } from "../core/problems.js";
import { change } from "../core/settings.js";
import { isOfOther, noteUser } from "../core/user_data.js";

await addStyles("drivers.css");

const SYSTEMS = [["iPhone"], ["iPad"], ["Android"], ["Windows"], ["Mac OS", "Mac"], ["CrOS", "Chromebook"], ["Linux"]];
const BROWSERS = [
  ["Edg", "Edge"],
  ["SamsungBrowser", "Samsung Internet"],
  ["Firefox"],
  ["FxiOS", "Firefox"],
  ["CriOS", "Chrome"],
  ["Chrome"],
  ["Safari"],
];
const KEY = crypto.getRandomValues(new Uint32Array(6)).join("-"); // with it, this page may ask again after a lost response

/** Return the device's name for the operator's list, such as "Android, Chrome". */
const deviceName = () =>
  [SYSTEMS, BROWSERS]
    .map((names) => names.find(([word]) => navigator.userAgent.includes(word))?.at(-1))
    .filter(Boolean)
    .join(", ") || null;

/** Load the page anew, without the link's secret in the address or the history. */
function enter(role) {
  history.replaceState(null, "", role === "operator" ? "#/operator" : "#/");
  location.reload();
}

export function view(root, { id }) {
  const body = { code: (id ?? "").replace(/[^\w-]+$/, ""), key: KEY }; // without the sentence's full stop
  const open = async (more) =>
    (await call("POST", "/v1/invitations/open", { body: { ...body, ...more }, signsIn: false })).data;
  const why = (problem) => (problem.status === 422 ? t("problem.invitation-invalid") : explain(problem));
  const heading = h("h1", { tabindex: -1 }, t("invite.title"));
  const content = stack(softText(t("loading")));
  const error = errorText();

  async function accept({ currentTarget: button }) {
    button.disabled = true;
    try {
      const { role, sub, authentication } = await open({ accept: true, device: deviceName() });
      change("driver", authentication ? "" : sub);
      noteUser(userOf(authentication ? role : "driver", sub), { signsIn: true });
      enter(role);
    } catch (problem) {
      setText(error, why(problem));
      button.disabled = false;
    }
  }

  async function read() {
    const present = await get("/v1/session", {}, { signsIn: false }).catch(() => null);
    try {
      const { role, sub, expires_ms: expiresMs } = await open();
      const isOther = Boolean(present?.sub) && (present.sub !== sub || present.role !== role);
      setText(heading, t("invite.welcome", { name: sub }));
      setChildren(
        content,
        h("p", {}, t(`invite.${role}`, { date: date(expiresMs) })),
        softText(t("invite.once")),
        isOther && h("div", { class: "note" }, h("p", {}, t("invite.replaces", { name: present.sub }))),
        isOfOther(userOf(role, sub)) && hasOpenRequests() && h("p", { class: "note" }, t("session.open_requests")),
        error,
        primaryButton(t("invite.accept"), accept),
      );
    } catch (problem) {
      const isFinal = problem instanceof Problem && !problem.isPassing;
      const isIn = isFinal && Boolean(present?.sub); // drivers open their link again to get to the app
      const next = isFinal
        ? actionButton(t("invite.go_on"), () => enter(present?.role), { class: isIn ? "primary" : null })
        : primaryButton(t("link.try_now"), read);
      setChildren(
        content,
        isIn && h("p", {}, t("invite.signed_in", { name: present.sub })),
        h("p", { role: "alert", class: isIn ? "soft" : null }, why(problem)),
        next,
      );
    }
  }

  setChildren(
    root,
    h(
      "div",
      { class: "page invite" },
      h("div", { class: "card" }, h("div", { class: "body stack" }, heading, content)),
    ),
  );
  read();
  return () => {};
}
