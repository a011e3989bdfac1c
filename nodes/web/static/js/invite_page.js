// What an invitation's link opens. Only the button uses the link up: some messengers run a page's scripts for their preview.

import { call, get, Problem } from "./api.js";
import { h, setChildren, setText } from "./dom.js";
import { date } from "./drivers_texts.js";
import { t } from "./i18n.js";
import { setDriver } from "./identity.js";
import { addStyles } from "./lazy_view.js";
import { explain } from "./problems.js";

await addStyles("drivers.css");

const SYSTEMS = [["iPhone"], ["iPad"], ["Android"], ["Windows"], ["Mac OS", "Mac"], ["CrOS", "Chromebook"], ["Linux"]];
const BROWSERS = [["Edg", "Edge"], ["SamsungBrowser", "Samsung Internet"], ["Firefox"], ["FxiOS", "Firefox"], ["CriOS", "Chrome"], ["Chrome"], ["Safari"]];
const KEY = crypto.getRandomValues(new Uint32Array(6)).join("-"); // with it, this page may ask again after a lost response

/** Return the device's name for the operator's list, such as "Android, Chrome". */
const deviceName = () => [SYSTEMS, BROWSERS].map((names) => names.find(([word]) => navigator.userAgent.includes(word))?.at(-1)).filter(Boolean).join(", ") || null;

/** Load the page anew, without the link's secret in the address or the history. */
function enter(role) {
  history.replaceState(null, "", role === "operator" ? "#/operator" : "#/");
  location.reload();
}

export function view(root, { id }) {
  const body = { code: (id ?? "").replace(/[^\w-]+$/, ""), key: KEY }; // without the sentence's full stop
  const open = async (more) => (await call("POST", "/v1/invitations/open", { body: { ...body, ...more }, signsIn: false })).data;
  const why = (problem) => (problem.status === 422 ? t("problem.invitation-invalid") : explain(problem));
  const heading = h("h1", { tabindex: -1 }, t("invite.title"));
  const content = h("div", { class: "stack" }, h("p", { class: "soft" }, t("loading")));
  const error = h("p", { class: "error", role: "alert" });

  async function accept({ currentTarget: button }) {
    button.disabled = true;
    try {
      const { role, sub, authentication } = await open({ accept: true, device: deviceName() });
      if (!authentication) setDriver(sub);
      enter(role);
    } catch (problem) {
      setText(error, why(problem));
      button.disabled = false;
    }
  }

  async function read() {
    const present = await get("/v1/session", { signsIn: false }).catch(() => null);
    try {
      const { role, sub, expires_ms: expiresMs } = await open();
      const isOther = Boolean(present?.sub) && (present.sub !== sub || present.role !== role);
      setText(heading, t("invite.welcome", { name: sub }));
      setChildren(
        content,
        h("p", {}, t(`invite.${role}`, { date: date(expiresMs) })),
        h("p", { class: "soft" }, t("invite.once")),
        isOther && h("div", { class: "note" }, h("p", {}, t("invite.replaces", { name: present.sub }))),
        error,
        h("button", { type: "button", class: "primary", onclick: accept }, t("invite.accept")),
      );
    } catch (problem) {
      const isFinal = problem instanceof Problem && !problem.isPassing;
      const isIn = isFinal && Boolean(present?.sub); // drivers open their link again to get to the app
      const next = isFinal ? h("button", { type: "button", class: isIn ? "primary" : null, onclick: () => enter(present?.role) }, t("invite.go_on")) : h("button", { type: "button", class: "primary", onclick: read }, t("link.try_now"));
      setChildren(content, isIn && h("p", {}, t("invite.signed_in", { name: present.sub })), h("p", { role: "alert", class: isIn ? "soft" : null }, why(problem)), next);
    }
  }

  setChildren(root, h("div", { class: "page invite" }, h("div", { class: "card" }, h("div", { class: "body stack" }, heading, content))));
  read();
  return () => {};
}
