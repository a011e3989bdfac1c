// Price field in the operator's table. Invalid input is not stored. A price that differs much from the old one has to
// be confirmed, and so has one that replaces a tariff.

import { readRate, writeDecimal } from "../../core/amounts.js";
import { confirm } from "../../core/dialog.js";
import { caption, errorText, h, setChildren, setLink, setProp, setProps, setText } from "../../core/dom.js";
import { readTariff } from "../../core/estimate.js";
import { decimals, unitPrice } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { explain } from "../../core/problems.js";
import { showProgress } from "../../core/progress.js";
import { isOnlyPrice, tariffOfPrice } from "./exact_price.js";

const FACTOR_MAX = 10; // a price that is so many times higher or lower may have a misplaced decimal mark

/**
 * Return `{element, show}`. `show(point)` shows its price, unless the user is typing; `change(point, body)` submits
 * a new one.
 */
export function priceField(change) {
  let point = null;
  let exact = null; // {id, price} of a tariff that is only a price per kWh
  const field = h("input", {
    class: "amount",
    inputmode: "decimal",
    autocomplete: "off",
    spellcheck: "false",
    oninput: clear,
    onchange: typed,
    onblur: restore,
    onkeydown: undo,
  });
  const currency = caption();
  const tariff = h("a", { class: "small" });
  const message = h("div", { class: "outcome" });
  const element = h("div", { class: "priced" }, h("span", { class: "inline" }, field, currency), tariff, message);

  const hasTariff = () => Boolean(point.tariff_id) && point.tariff_id !== exact?.id;
  const present = () =>
    point.tariff_id && !hasTariff() ? exact.price : point.price_per_kwh_minor / 10 ** decimals(point.currency);
  const write = () => (field.value = writeDecimal(present(), decimals(point.currency)));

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
    const result = readRate(field.value, point.currency);
    field.readOnly = true; // one change at a time, so that they arrive in order
    await pointerReleased(); // the Tab key that ended the input moves the focus first, too
    const flaw = result.flaw ?? (await submitPrice(result).catch(explain));
    await readExact();
    field.readOnly = false;
    write();
    if (flaw === undefined) return;
    setChildren(message, errorText(`${flaw} ${t("operator.stays", { price: unitPrice(present(), point.currency) })}`));
    setProp(field, "aria-invalid", "true");
  }

  /** @param {{value?: number, exact?: string}} price */
  async function submitPrice({ value: minor, exact: text }) {
    const price = Number(text ?? minor / 10 ** decimals(point.currency));
    if (price === present() || !(await confirmChange(price))) return;
    const entry = change(
      point,
      text === undefined
        ? { price_per_kwh_minor: minor }
        : { tariff: await tariffOfPrice(point.node, text, point.currency) },
    );
    await showProgress(message, entry);
    setChildren(message);
    if (entry.state === "done") point = entry.answer;
  }

  function confirmChange(price) {
    const [from, to] = [present(), price].map((each) => unitPrice(each, point.currency));
    if (hasTariff())
      return confirm(
        t("operator.leave_tariff", { name: point.name, tariff: tariffName(), to }),
        t("operator.far_set", { to }),
        t("operator.far_keep", { from: tariffName() }),
      );
    return (
      !differsMuch(price, present()) ||
      confirm(
        t("operator.far", { name: point.name, from, to }),
        t("operator.far_set", { to }),
        t("operator.far_keep", { from }),
      )
    );
  }

  const tariffName = () => point.tariff_id.split(".")[1];

  async function readExact() {
    const version = hasTariff() ? await readTariff(point.tariff_id) : null;
    if (isOnlyPrice(version)) exact = { id: version.id, price: Number(version.summary.prices[0].price) };
    tariff.hidden = !hasTariff();
    setLink(
      tariff,
      `#/operator/tariffs/${point.node}`,
      tariff.hidden ? "" : t("operator.tariff", { name: tariffName() }),
    );
  }

  return {
    element,
    show(now) {
      point = now;
      setProp(message, "id", `price-${point.id}`);
      setProps(field, { "aria-describedby": message.id, "aria-label": t("operator.price_of", { name: point.name }) });
      setText(currency, `${point.currency} / kWh`);
      const refresh = () => document.activeElement !== field && restore();
      refresh();
      readExact().then(refresh);
    },
  };
}

const differsMuch = (price, from) =>
  from > 0 && Number((Math.max(price, from) / Math.min(price, from)).toFixed(6)) >= FACTOR_MAX;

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
