// The field of a form in which a driver without a token gives their name.

import { h } from "preact";
import { useRef, useState } from "preact/hooks";
import { t } from "../core/i18n.js";
import { driver, identity, setDriver } from "../core/identity.js";
import { labelled } from "../core/ui/elements.js";

/** Return `{field, apply}`. `apply()` makes the typed name the driver's, and returns whether the form may be sent. */
export function useDriverName(id) {
  const ref = useRef(null);
  const [typed, setTyped] = useState(null);
  const input = h("input", {
    id,
    ref,
    maxlength: 100,
    required: true,
    autocomplete: "name",
    value: typed ?? driver(),
    onInput: ({ target }) => setTyped(target.value),
    onChange: ({ target }) => target.value.trim() !== "" && setDriver(target.value),
  });
  return {
    field: !identity.authentication && labelled(t("booking.driver"), input),
    apply: () => identity.authentication || (ref.current.reportValidity() && setDriver(ref.current.value)),
  };
}
