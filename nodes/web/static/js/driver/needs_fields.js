// A driver's departure and energy, by which a site shares its power. Both are optional.

import { readEnergy, writeEnergy } from "../core/amounts.js";
import { h, labelled, smallText, stack } from "../core/dom.js";
import { formField, optional } from "../core/form_field.js";
import { energy, joinFacts, moment } from "../core/format.js";
import { t } from "../core/i18n.js";
import { timeInput } from "./time_input.js";

/** Return `{element, wantedWh, show, read}`. `read()` returns the members for a request, or null after showing an error. `more` follows the fields. */
export function needsFields(id, ...more) {
  let departureMs = null;
  const departure = timeInput({
    type: "datetime-local",
    id: `${id}-departure`,
    required: false,
    onPick: (ms) => (departureMs = ms),
  });
  const wanted = formField({
    id: `${id}-wanted`,
    label: t("needs.energy"),
    check: optional(readEnergy),
    inputmode: "decimal",
  });
  const element = h(
    "details",
    { class: "needs" },
    h("summary", {}, t("needs.title")),
    stack(
      smallText(t("needs.why")),
      h("div", { class: "wire" }, labelled(t("needs.departure"), departure.input), wanted.element),
      departure.note,
      more,
    ),
  );
  departure.input.addEventListener("invalid", () => (element.open = true));

  return {
    element,
    wantedWh: () => readEnergy(wanted.input.value).value,
    show({ departure_ms: ms = null, wanted_wh: wh = null }, zone) {
      departureMs = ms;
      departure.show(ms, zone);
      wanted.fill(wh === null ? "" : writeEnergy(wh));
    },
    read() {
      if (!departure.input.reportValidity()) return null;
      const { value, flaw } = wanted.read();
      if (flaw === undefined)
        return { departure_ms: departure.input.value === "" ? undefined : departureMs, wanted_wh: value };
      wanted.reveal();
      return null;
    },
  };
}

/** Return what a reservation or session says of the driver's needs; empty if nothing. */
export const needsText = ({ departure_ms: ms = null, wanted_wh: wh = null }, zone) =>
  joinFacts([
    wh !== null && t("needs.wanted", { energy: energy(wh) }),
    ms !== null && t("needs.leaves", { when: moment(ms, zone) }),
  ]);
