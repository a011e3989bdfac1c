// What an invitation's link opens. Only the button uses the link up: some messengers run a page's scripts for their preview.

import { h } from "preact";
import { useState } from "preact/hooks";
import { call, get } from "../core/api.js";
import { date } from "../core/format.js";
import { t } from "../core/i18n.js";
import { userOf } from "../core/identity.js";
import { hasOpenRequests } from "../core/outbox.js";
import { addStyles } from "../core/page.js";
import { explain } from "../core/problems.js";
import { change } from "../core/settings.js";
import { actionButton, errorText, primaryButton, softText, stack } from "../core/ui/elements.js";
import { useRead } from "../core/ui/hooks.js";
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

async function open(code, more = {}) {
  const { data } = await call("POST", "/v1/invitations/open", { body: { code, key: KEY, ...more }, signsIn: false });
  return data;
}

/** Resolve to the browser's `present` session, and to the `invitation` or the node's final `refusal`. */
async function readInvitation(code) {
  const present = await get("/v1/session", {}, { signsIn: false }).catch(() => null);
  try {
    return { present, invitation: await open(code) };
  } catch (refusal) {
    if (refusal.isPassing !== false) throw refusal;
    return { present, refusal };
  }
}

const why = (problem) => (problem.status === 422 ? t("problem.invitation-invalid") : explain(problem));

export function View({ id }) {
  const code = (id ?? "").replace(/[^\w-]+$/, ""); // without the sentence's full stop
  const { data, error, refresh } = useRead(["invitation", code], () => readInvitation(code), null);

  function content() {
    if (data !== null) return h(data.invitation ? Welcome : Refusal, { code, ...data });
    if (error === null) return softText(t("loading"));
    return [h("p", { role: "alert" }, why(error)), primaryButton(t("link.try_now"), () => refresh())];
  }

  const title = data?.invitation ? t("invite.welcome", { name: data.invitation.sub }) : t("invite.title");
  const body = h("div", { class: "body stack" }, h("h1", { tabindex: -1 }, title), stack(content()));
  return h("div", { class: "page invite" }, h("div", { class: "card" }, body));
}

function Welcome({ code, invitation, present }) {
  const { role, sub } = invitation;
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState("");

  async function accept() {
    setBusy(true);
    try {
      const { authentication } = await open(code, { accept: true, device: deviceName() });
      change("driver", authentication ? "" : sub);
      noteUser(userOf(authentication ? role : "driver", sub), { signsIn: true });
      enter(role);
    } catch (problem) {
      setError(why(problem));
      setBusy(false);
    }
  }

  const isOther = present?.sub && (present.sub !== sub || present.role !== role);
  return [
    h("p", {}, t(`invite.${role}`, { date: date(invitation.expires_ms) })),
    softText(t("invite.once")),
    isOther && h("div", { class: "note" }, h("p", {}, t("invite.replaces", { name: present.sub }))),
    isOfOther(userOf(role, sub)) && hasOpenRequests() && h("p", { class: "note" }, t("session.open_requests")),
    errorText(error),
    primaryButton(t("invite.accept"), accept, { disabled: isBusy }),
  ];
}

function Refusal({ refusal, present }) {
  const isSignedIn = Boolean(present?.sub); // drivers open their link again to get to the app
  return [
    isSignedIn && h("p", {}, t("invite.signed_in", { name: present.sub })),
    h("p", { role: "alert", class: isSignedIn ? "soft" : null }, why(refusal)),
    actionButton(t("invite.go_on"), () => enter(present?.role), { class: isSignedIn ? "primary" : null }),
  ];
}
