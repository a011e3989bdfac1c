// Price field in the operator's table. Invalid input is not stored. A price that differs much from the old one has to
// be confirmed.

import { readPrice, writePrice } from "./amounts.js";
import { confirm } from "./dialog.js";
import { h, setChildren, setProp, setText } from "./dom.js";
import { money } from "./format.js";
import { t } from "./i18n.js";
import { progress } from "./progress.js";

const FACTOR_MAX = 10; // a price that is so many times higher or lower may have a misplaced decimal mark

/**
 * Return `{element, show}`. `show(point)` shows its price, unless the user is typing; `change(point, minor)` submits
 * a new one.
 */
export function priceField(change) {
  let point = null;
  const field = h("input", { class: "amount", inputmode: "decimal", autocomplete: "off", spellcheck: "false", oninput: clear, onchange: typed, onblur: restore, onkeydown: undo });
  const currency = h("small", { class: "soft" });
  const message = h("div", { class: "outcome" });
  const element = h("div", { class: "priced" }, h("span", { class: "inline" }, field, currency), message);

  const write = () => (field.value = writePrice(point.price_per_kwh_minor, point.currency));

  function clear() {
    setChildren(message);
    setProp(field, "aria-invalid", null);
  }

  function restore() {
    if (!field.readOnly) write();
  }

  function undo({ key }) {
    if (key !== "Escape" || field.readOnly) return;
    clear();
    write();
  }

  async function typed() {
    const { value, flaw } = readPrice(field.value, point.currency);
    field.readOnly = true; // one change at a time, so that they arrive in order
    await pointerReleased(); // the Tab key that ended the input moves the focus first, too
    if (flaw === undefined && value !== point.price_per_kwh_minor) await submitPrice(value);
    field.readOnly = false;
    write();
    if (flaw === undefined) return;
    setChildren(message, h("p", { class: "error", role: "alert" }, `${flaw} ${t("operator.stays", { price: money(point.price_per_kwh_minor, point.currency) })}`));
    setProp(field, "aria-invalid", "true");
  }

  async function submitPrice(minor) {
    if (differsMuch(minor, point.price_per_kwh_minor) && !(await confirmChange(minor))) return;
    const entry = change(point, minor);
    setChildren(message, progress(entry));
    await entry.finished;
    setChildren(message);
    if (entry.state === "done") point = entry.answer;
  }

  function confirmChange(minor) {
    const [from, to] = [point.price_per_kwh_minor, minor].map((each) => money(each, point.currency));
    return confirm(t("operator.far", { name: point.name, from, to }), t("operator.far_set", { to }), t("operator.far_keep", { from }));
  }

  return {
    element,
    show(now) {
      point = now;
      setProp(message, "id", `price-${point.id}`);
      setProp(field, "aria-describedby", message.id);
      setProp(field, "aria-label", t("operator.price_of", { name: point.name }));
      setText(currency, `${point.currency} / kWh`);
      if (document.activeElement !== field) restore();
    },
  };
}

const differsMuch = (minor, from) => from > 0 && (minor >= FACTOR_MAX * from || FACTOR_MAX * minor <= from);

const POINTER_MS = 1_000; // scrolling or dragging causes no mouseup

/**
 * Resolves when no pointer is pressed and the click has been handled. A message that appears earlier would move the button
 * that is being pressed, which would then get no click.
 */
function pointerReleased() {
  return new Promise((resolve) => {
    if (document.querySelector(":active") === null) setTimeout(resolve);
    else {
      addEventListener("mouseup", () => setTimeout(resolve), { once: true });
      setTimeout(resolve, POINTER_MS);
    }
  });
}
