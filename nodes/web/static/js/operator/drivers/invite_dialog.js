// Dialogs that invite a driver: the name, and then the link with its QR code.

import { call } from "../../core/api.js";
import { askWithForm, closingButton, showDialog } from "../../core/dialog.js";
import { actionButton, buttonRow, h, primaryButton, s, setText, smallText } from "../../core/dom.js";
import { formField } from "../../core/form_field.js";
import { date } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { icon, warningNote } from "../../core/icons.js";
import { addStyles } from "../../core/lazy_view.js";
import { toast } from "../../core/toast.js";
import { explainForDrivers, settledName } from "./driver_name.js";

await addStyles("drivers.css");

const MAIL_TIMEOUT_MS = 60_000; // the node responds only when the mail server has taken the mail
const MARGIN = 4; // modules, as the standard of QR codes demands
const LOOPBACK = /^(localhost|.*\.localhost|127(\.\d+){3}|\[::1\])$/;

/** Invite a driver; without a `name`, ask for it. Resolves when all dialogs are closed. */
export async function invite(name = null) {
  const invitation = name === null ? await askForName() : await create(name, (text) => toast(text, "bad"));
  if (invitation !== null) await showLink(invitation);
}

/**
 * Mail an invitation to a driver's address. The link leads to this page, or to the node's public address if only
 * this machine can reach the page. Throws as `call` does.
 */
export function mailInvitation(name) {
  const pageUrl = LOOPBACK.test(location.hostname) ? null : location.origin + location.pathname;
  const body = { driver_id: name, is_new: true, mail: true, page_url: pageUrl };
  return call("POST", "/v1/invitations", { body, timeoutMs: MAIL_TIMEOUT_MS });
}

function askForName() {
  const field = formField({ id: "invited-name", label: t("drivers.name"), maxlength: 100, autofocus: true });
  return askWithForm(
    t("drivers.invite"),
    [field.element, smallText(t("drivers.name_help"))],
    t("drivers.make_link"),
    () => {
      const typed = field.input.value.trim().replaceAll(/\s+/g, " ");
      if (typed !== "") return create(typed, field.refuse, true);
      field.refuse(t("drivers.name_needed"));
      return null;
    },
  );
}

/** Resolve to a new invitation, or to null after `refuse(why)` or a cancelled question. */
async function create(typed, refuse, isTyped = false) {
  try {
    const name = await settledName(typed, { asksIfKnown: isTyped });
    if (name === null) return null;
    return (
      await call("POST", "/v1/invitations", {
        body: { driver_id: name, is_new: true, page_url: location.origin + location.pathname },
      })
    ).data;
  } catch (error) {
    refuse(explainForDrivers(error));
    return null;
  }
}

function showLink({ driver_id: name, url, qr, nodes, expires_ms: expiresMs }) {
  const link = h("input", {
    readonly: true,
    class: "mono",
    value: url,
    "aria-label": t("drivers.link"),
    onfocus: () => link.select(),
  });
  const copied = h("span", { class: "soft small", role: "status" });
  async function copy() {
    link.focus();
    try {
      await navigator.clipboard.writeText(url);
      setText(copied, t("drivers.copied"));
    } catch {
      setText(copied, t("drivers.copy_yourself")); // pages without TLS have no clipboard
    }
  }
  const share = navigator.share && actionButton(t("drivers.share"), () => navigator.share({ url }).catch(() => {}));
  return showDialog(h("h2", {}, t("drivers.link_for", { name })), [
    qrCode(qr),
    h(
      "p",
      {},
      t("drivers.link_help", { date: date(expiresMs) }),
      nodes === null ? null : ` ${t("drivers.only_at", { nodes: nodes.join(", ") })}`,
    ),
    LOOPBACK.test(location.hostname)
      ? warningNote(h("p", {}, t("drivers.loopback", { host: location.hostname })))
      : null,
    link,
    buttonRow(
      primaryButton([icon("copy"), t("drivers.copy")], copy, { autofocus: true }),
      share,
      closingButton(t("drivers.done")),
    ),
    copied,
  ]);
}

/** Draw rows of 0 and 1; dark on light in both themes, as cameras expect. */
function qrCode(rows) {
  const size = rows.length + 2 * MARGIN;
  const runs = rows.flatMap((row, y) =>
    [...row.matchAll(/1+/g)].map(
      ({ 0: run, index }) => `M${index + MARGIN} ${y + MARGIN}h${run.length}v1h-${run.length}z`,
    ),
  );
  return s(
    "svg",
    {
      class: "qr-code",
      viewBox: `0 0 ${size} ${size}`,
      role: "img",
      "aria-label": t("drivers.qr"),
      "shape-rendering": "crispEdges",
    },
    s("rect", { width: size, height: size, fill: "#fff" }),
    s("path", { d: runs.join(""), fill: "#000" }),
  );
}
