// A driver's mail address and staff number, for operators.

import { h } from "preact";
import { readContact, saveContact } from "../../core/contacts.js";
import { joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { toast } from "../../core/toast.js";
import { askForFields } from "../../core/ui/dialog.js";
import { actionButton, errorText, softText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { busyButton, Section, statusNote } from "../../core/ui/page_parts.js";
import { mailInvitation } from "./invite_dialog.js";

const LANGUAGES = [
  ["en", "English"],
  ["pt", "Português"],
];

/** The section. */
export function DriverMail({ name }) {
  const reading = useRead(["contact", name], () => readContact(name));
  const copies = reading.data?.answers ?? [];
  const contact = contactIn(copies);
  const hasMail = copies.some((copy) => copy.has_mail);
  const lastError = copies.find((copy) => copy.last_error)?.last_error;
  async function invite() {
    await mailInvitation(name);
    toast(t("mail.invited", { email: contact.email }));
  }
  const actions = [
    hasMail && contact.email && busyButton(t("mail.invite"), invite),
    actionButton(t("mail.change"), () => editContact(name, copies), { disabled: copies.length === 0 }),
  ];
  return h(
    Section,
    { title: t("mail.contact"), actions },
    statusNote(reading),
    softText(reading.data && joinWords([contact.email || t("mail.none"), !hasMail && t("mail.off")])),
    contact.staff_number && softText(`${t("drivers.staff_number")}: ${contact.staff_number}`),
    errorText(lastError && t("mail.failed", { error: lastError })),
  );
}

/** Return the contact that the nodes' copies have together. */
function contactIn(copies) {
  const numbered = copies.find((copy) => copy.staff_number);
  const fullest = copies.find((copy) => copy.email) ?? numbered ?? copies[0];
  return { language: "en", ...fullest, staff_number: numbered?.staff_number };
}

function editContact(name, copies) {
  const contact = contactIn(copies);
  const fields = {
    email: { id: "email", label: t("mail.address"), type: "email", value: contact.email },
    language: { id: "mail-language", label: t("mail.language"), options: LANGUAGES, value: contact.language },
    staff_number: {
      id: "staff-number",
      label: t("drivers.staff_number"),
      check: (text) => ({ value: text.trim() }),
      value: contact.staff_number,
    },
  };
  // Only what differs from a copy is sent: a node that wasn't read may have values that the form doesn't show.
  const differs = ([member, value]) => [contact, ...copies].some((copy) => (copy[member] ?? "") !== value);
  const save = (values) => saveContact(contact, copies, Object.fromEntries(Object.entries(values).filter(differs)));
  return askForFields(name, t("mail.hint"), fields, t("save"), save);
}
