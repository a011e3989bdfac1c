// Dialogs that invite a driver: the name, and then the link with its QR code.

import { h } from "preact";
import { useRef, useState } from "preact/hooks";
import { call } from "../../core/api.js";
import { date, joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { addStyles } from "../../core/page.js";
import { toast } from "../../core/toast.js";
import { askForFields, closingButton, Dialog, openDialog } from "../../core/ui/dialog.js";
import { actionButton, buttonRow, primaryButton, smallText } from "../../core/ui/elements.js";
import { needed } from "../../core/ui/form.js";
import { icon, warningNote } from "../../core/ui/icons.js";
import { explainForDrivers, settledName } from "./driver_name.js";

await addStyles("drivers.css");

const MAIL_TIMEOUT_MS = 60_000; // the node responds only when the mail server has taken the mail
const MARGIN = 4; // modules, as the standard of QR codes demands
const LOOPBACK = /^(localhost|.*\.localhost|127(\.\d+){3}|\[::1\])$/;

/** Invite a driver; without a `name`, ask for it. Resolves when all dialogs are closed. */
export async function invite(name = null) {
  const onError = (error) => toast(explainForDrivers(error), "bad");
  const invitation = await (name === null ? askForName() : create(name).catch(onError));
  if (invitation) await openDialog(LinkDialog, invitation);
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
  const check = (text) => needed(text.replaceAll(/\s+/g, " "), "drivers.name_needed");
  const fields = {
    name: { id: "invited-name", label: t("drivers.name"), check, maxlength: 100, autofocus: true },
    help: { component: () => smallText(t("drivers.name_help")) },
  };
  const send = ({ name }, form) => create(name, true).catch((error) => form.refuse("name", explainForDrivers(error)));
  return askForFields(t("drivers.invite"), null, fields, t("drivers.make_link"), send);
}

/** Resolve to a new invitation, or to null after a cancelled question. */
async function create(typed, asksIfKnown = false) {
  const name = await settledName(typed, { asksIfKnown });
  if (name === null) return null;
  const body = { driver_id: name, is_new: true, page_url: location.origin + location.pathname };
  return (await call("POST", "/v1/invitations", { body })).data;
}

function LinkDialog({ driver_id: name, url, qr, nodes, expires_ms: expiresMs }) {
  const link = useRef(null);
  const [copied, setCopied] = useState("");
  async function copy() {
    link.current.focus();
    try {
      await navigator.clipboard.writeText(url);
      setCopied(t("drivers.copied"));
    } catch {
      setCopied(t("drivers.copy_yourself")); // pages without TLS have no clipboard
    }
  }
  const limit = nodes !== null && t("drivers.only_at", { nodes: nodes.join(", ") });
  const onFocus = () => link.current.select();
  const share = navigator.share && actionButton(t("drivers.share"), () => navigator.share({ url }).catch(() => {}));
  return h(
    Dialog,
    { title: t("drivers.link_for", { name }) },
    qrCode(qr),
    h("p", {}, joinWords([t("drivers.link_help", { date: date(expiresMs) }), limit])),
    LOOPBACK.test(location.hostname) && warningNote(h("p", {}, t("drivers.loopback", { host: location.hostname }))),
    h("input", { ref: link, readOnly: true, class: "mono", value: url, "aria-label": t("drivers.link"), onFocus }),
    buttonRow(
      primaryButton([icon("copy"), t("drivers.copy")], copy, { autofocus: true }),
      share,
      closingButton(t("drivers.done")),
    ),
    h("span", { class: "soft small", role: "status" }, copied),
  );
}

/** Draw rows of 0 and 1; dark on light in both themes, as cameras expect. */
function qrCode(rows) {
  const size = rows.length + 2 * MARGIN;
  const runs = rows.flatMap((row, y) =>
    [...row.matchAll(/1+/g)].map(
      ({ 0: run, index }) => `M${index + MARGIN} ${y + MARGIN}h${run.length}v1h-${run.length}z`,
    ),
  );
  return h(
    "svg",
    {
      class: "qr-code",
      viewBox: `0 0 ${size} ${size}`,
      role: "img",
      "aria-label": t("drivers.qr"),
      "shape-rendering": "crispEdges",
    },
    h("rect", { width: size, height: size, fill: "#fff" }),
    h("path", { d: runs.join(""), fill: "#000" }),
  );
}
