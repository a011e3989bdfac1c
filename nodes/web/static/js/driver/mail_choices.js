// The driver's mail address, and the kinds of mail that they want.

import { h } from "preact";
import { useState } from "preact/hooks";
import { contactPath, readContact, saveContact } from "../core/contacts.js";
import { t } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { toastError } from "../core/problems.js";
import { labelled, softText } from "../core/ui/elements.js";
import { useGet, useOnChange, useRead } from "../core/ui/hooks.js";

const KINDS = [
  "booked",
  "no-show",
  "full",
  "idle-fee",
  "cancelled",
  "moved",
  "changed",
  "interrupted",
  "lost",
  "point-down",
  "expired",
  "overstay",
  "blocked",
];

/** The section with the driver's choices, if the page's node sends mail. */
export function MailChoices() {
  const { data: contact, refresh } = useGet(driver() && contactPath(driver()), {}, null);
  if (!contact?.has_mail) return null;
  return h(
    "section",
    { class: "mail" },
    h("h2", {}, t("mail.title")),
    softText(contact.email ? t("mail.to", { email: contact.email }) : t("mail.ask_operator")),
    contact.email && h(MailKinds, { contact, refresh }),
  );
}

/** A checkbox for each kind. All are disabled while a change is saved, because two requests could arrive in either order. */
function MailKinds({ contact, refresh }) {
  const { muted } = contact;
  const copies = useRead(["contact", driver()], () => readContact(driver()), null);
  const [change, setChange] = useState(null); // {kind, checkbox, isWanted, isSaving} of the last press
  useOnChange(change, () => change.isSaving || change.checkbox.focus());
  const isBeingToggled = (kind) => change?.isSaving && change.kind === kind;

  async function toggle(kind, checkbox) {
    const isMuted = (other) => (other === kind ? !checkbox.checked : muted.includes(other));
    const body = { muted: KINDS.filter(isMuted) };
    setChange({ kind, checkbox, isSaving: true, isWanted: checkbox.checked });
    await saveContact(contact, copies.data?.answers ?? [], body).catch(toastError);
    await Promise.all([refresh(), copies.refresh()]);
    setChange({ kind, checkbox, isSaving: false });
  }

  function field(kind) {
    const checked = isBeingToggled(kind) ? change.isWanted : !muted.includes(kind);
    const input = h("input", {
      id: `mail-${kind}`,
      type: "checkbox",
      checked,
      onChange: ({ target }) => toggle(kind, target),
    });
    return h("div", { class: "field" }, labelled(t(`mail.kind.${kind}`), input));
  }

  return h("fieldset", { class: "choices", disabled: change?.isSaving }, KINDS.map(field));
}
