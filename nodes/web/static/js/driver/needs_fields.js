// A driver's departure and energy, by which a site shares its power. Both are optional.

import { h } from "preact";
import { readEnergy, writeEnergy } from "../core/amounts.js";
import { energy, joinFacts, moment } from "../core/format.js";
import { t } from "../core/i18n.js";
import { labelled, smallText, stack } from "../core/ui/elements.js";
import { Field, optional, useForm } from "../core/ui/form.js";
import { useOnChange } from "../core/ui/hooks.js";
import { useTimeInput } from "./time_input.js";

function inputsOf({ departure_ms: departureMs = null, wanted_wh: wantedWh = undefined }) {
  return { departureMs, wantedWh: wantedWh ?? undefined, wanted: wantedWh ? writeEnergy(wantedWh) : "" };
}

/**
 * Return `{fields, wantedWh, read, clear}`. The fields show what the driver has `stated` for a session, until they type
 * something else. `fields(...more)` returns the element. `wantedWh` is the energy that was last entered in full. `read()`
 * returns the members for a request, or null after showing an error.
 */
export function useNeeds(id, zone, stated = {}) {
  const form = useForm(id, inputsOf(stated));
  useOnChange(`${stated.departure_ms} ${stated.wanted_wh}`, () => form.set(inputsOf(stated)));
  const setDeparture = (departureMs) => form.set({ departureMs });
  const departure = useTimeInput({
    id: `${id}-departure`,
    ms: form.values.departureMs,
    zone,
    required: false,
    onPick: setDeparture,
    onClear: setDeparture,
  });
  const wanted = h(Field, {
    form,
    name: "wanted",
    label: t("needs.energy"),
    check: optional(readEnergy),
    inputmode: "decimal",
    onChange: ({ target }) => form.set({ wantedWh: readEnergy(target.value).value }),
  });

  function fields(...more) {
    const inputs = h("div", { class: "wire" }, labelled(t("needs.departure"), departure.input), wanted);
    const content = stack(smallText(t("needs.why")), inputs, departure.note, more);
    return h("details", { class: "needs" }, h("summary", {}, t("needs.title")), content);
  }

  function read() {
    const values = departure.reportValidity() ? form.read() : null;
    return values && { departure_ms: form.values.departureMs ?? undefined, wanted_wh: values.wanted };
  }

  return { fields, wantedWh: form.values.wantedWh, read, clear: () => form.set(inputsOf({})) };
}

/** Return what a reservation or session says of the driver's needs; empty if nothing. */
export const needsText = ({ departure_ms: ms = null, wanted_wh: wh = null }, zone) =>
  joinFacts([
    wh !== null && t("needs.wanted", { energy: energy(wh) }),
    ms !== null && t("needs.leaves", { when: moment(ms, zone) }),
  ]);
