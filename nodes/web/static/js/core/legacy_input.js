import { h } from "./dom.js";
import { driver, setDriver } from "./identity.js";

/** Return the input of a form in which a driver without a token gives their name. */
export const driverInput = (id) =>
  h("input", {
    id,
    maxlength: 100,
    required: true,
    autocomplete: "name",
    value: driver(),
    onchange: ({ target }) => target.value.trim() !== "" && setDriver(target.value),
  });
