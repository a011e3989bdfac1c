// The driver's mail address, and the kinds of mail that they want.

import { get } from "../core/api.js";
import { contactPath, saveContact } from "../core/contacts.js";
import { elementsOf, h, setChildren, softText } from "../core/dom.js";
import { formField } from "../core/form_field.js";
import { t } from "../core/i18n.js";
import { driver } from "../core/identity.js";
import { toastError } from "../core/problems.js";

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

/** Fill a section with the driver's choices. It stays hidden unless the page's node sends mail. */
export async function showMailChoices(section) {
  const driverId = driver();
  section.hidden = true;
  const contact = driverId && (await get(contactPath(driverId)).catch(() => null));
  if (!contact?.has_mail || driverId !== driver()) return;
  const boxes = KINDS.map((kind) =>
    formField({
      id: `mail-${kind}`,
      label: t(`mail.kind.${kind}`),
      type: "checkbox",
      checked: !contact.muted.includes(kind),
    }),
  );
  const choices = h("fieldset", { class: "choices", onchange: save, hidden: !contact.email }, elementsOf(boxes));

  async function save({ target }) {
    choices.disabled = true; // two requests at once could arrive in either order
    try {
      await saveContact(driverId, { muted: KINDS.filter((_, index) => !boxes[index].input.checked) });
    } catch (error) {
      target.checked = !target.checked;
      toastError(error);
    }
    choices.disabled = false;
    target.focus();
  }

  const address = contact.email ? t("mail.to", { email: contact.email }) : t("mail.ask_operator");
  setChildren(section, h("h2", {}, t("mail.title")), softText(address), choices);
  section.hidden = false;
}
