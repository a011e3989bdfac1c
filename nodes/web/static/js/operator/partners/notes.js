// The notes on an agreement or a statement, in the user's language.

import { unitPrice } from "../../core/format.js";
import { tOrNull } from "../../core/i18n.js";

/** Return the notes as `{ code, text }`. A note stays in English if its code is unknown. */
export function notesOf({ notes, coded_notes: codedNotes }) {
  return notes.map((english, at) => {
    const { code, parameters } = codedNotes[at];
    const translated = tOrNull(`partners.note.${code}`, formatted(parameters));
    return { code, text: translated ?? english };
  });
}

function formatted(parameters) {
  const values = { ...parameters };
  if (values.partners) values.partners = values.partners.join(", ");
  for (const name of ["own_sum", "their_sum"]) {
    if (name in values) values[name] = unitPrice(values[name], values.currency);
  }
  return values;
}
