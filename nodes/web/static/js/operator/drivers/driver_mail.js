// A driver's mail address and staff number, for operators.

import { get } from "../../core/api.js";
import { contactPath, saveContact } from "../../core/contacts.js";
import { askForFields } from "../../core/dialog.js";
import { actionButton, errorText, setChildren, setText, showText, softText } from "../../core/dom.js";
import { everywhere } from "../../core/everywhere.js";
import { formField } from "../../core/form_field.js";
import { joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { busyButton, section, statusNote } from "../../core/page_parts.js";
import { explain } from "../../core/problems.js";
import { toast } from "../../core/toast.js";
import { mailInvitation } from "./invite_dialog.js";

const LANGUAGES = [
  ["en", "English"],
  ["pt", "Português"],
];

/** Fill `root` with the section. Returns a function that reads the address again. */
export function mailSection(root, driverId) {
  let contact = { email: "", staff_number: "", language: "en" };
  let copies = [];
  const note = statusNote();
  const address = softText();
  const failure = errorText();
  const staffNumber = softText();
  const inviting = busyButton(t("mail.invite"), invite, { hidden: true });
  const actions = [inviting, actionButton(t("mail.change"), edit)];
  setChildren(root, section(t("mail.contact"), { actions }, note.element, address, staffNumber, failure));

  async function invite() {
    await mailInvitation(driverId);
    toast(t("mail.invited", { email: contact.email }));
  }

  async function read() {
    try {
      const { answers, missing } = await everywhere((node) => get(contactPath(driverId, node)));
      copies = answers;
      note.missing(missing);
      const lastError = copies.find((copy) => copy.last_error)?.last_error;
      const hasMail = copies.some((copy) => copy.has_mail);
      const numbered = copies.find((copy) => copy.staff_number);
      contact = {
        ...(copies.find((copy) => copy.email) ?? numbered ?? copies[0]),
        staff_number: numbered?.staff_number,
      };
      inviting.hidden = !hasMail || !contact.email;
      showText(staffNumber, contact.staff_number && `${t("drivers.staff_number")}: ${contact.staff_number}`);
      setText(address, joinWords([contact.email || t("mail.none"), !hasMail && t("mail.off")]));
      setText(failure, lastError ? t("mail.failed", { error: lastError }) : "");
    } catch (error) {
      setText(failure, explain(error));
    }
  }

  async function edit() {
    const fields = {
      email: formField({ id: "email", label: t("mail.address"), type: "email", value: contact.email }),
      language: formField({
        id: "mail-language",
        label: t("mail.language"),
        options: LANGUAGES,
        value: contact.language,
      }),
      staff_number: formField({
        id: "staff-number",
        label: t("drivers.staff_number"),
        check: (text) => ({ value: text.trim() }),
        value: contact.staff_number ?? "",
      }),
    };
    // Only what differs from a copy is sent: a node that wasn't read may have values that the form doesn't show.
    const differs = ([member, value]) => [contact, ...copies].some((copy) => (copy[member] ?? "") !== value);
    const save = (values) => saveContact(driverId, Object.fromEntries(Object.entries(values).filter(differs)));
    await askForFields(driverId, t("mail.hint"), fields, t("save"), save);
    await read();
  }

  read();
  return read;
}
