// A driver's mail address, for operators.

import { get } from "../../core/api.js";
import { contactPath, saveContact } from "../../core/contacts.js";
import { askForFields } from "../../core/dialog.js";
import { actionButton, errorText, setChildren, setText, softText } from "../../core/dom.js";
import { everywhere } from "../../core/everywhere.js";
import { formField } from "../../core/form_field.js";
import { joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { section } from "../../core/page_parts.js";
import { explain } from "../../core/problems.js";

const LANGUAGES = [
  ["en", "English"],
  ["pt", "Português"],
];

/** Fill `root` with the section. Returns a function that reads the address again. */
export function mailSection(root, driverId) {
  let contact = { email: "", language: "en" };
  const address = softText();
  const failure = errorText();
  setChildren(root, section(t("mail.title"), { actions: [actionButton(t("mail.change"), edit)] }, address, failure));

  async function read() {
    try {
      const { answers: copies } = await everywhere((node) => get(contactPath(driverId, node)));
      const lastError = copies.find((copy) => copy.last_error)?.last_error;
      const hasMail = copies.some((copy) => copy.has_mail);
      contact = copies.find((copy) => copy.email) ?? copies[0];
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
    };
    await askForFields(driverId, t("mail.hint"), fields, t("save"), (body) => saveContact(driverId, body));
    await read();
  }

  read();
  return read;
}
