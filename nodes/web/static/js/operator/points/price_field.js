// Price field in the operator's table. Invalid input is not stored. A price that differs much from the old one has to
// be confirmed, and so has one that replaces a tariff.

import { h } from "preact";
import { useRef, useState } from "preact/hooks";
import { address } from "../../core/address.js";
import { readRate, writeDecimal } from "../../core/amounts.js";
import { readTariff } from "../../core/estimate.js";
import { decimals, unitPrice } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { explain } from "../../core/problems.js";
import { confirm } from "../../core/ui/dialog.js";
import { caption, errorText } from "../../core/ui/elements.js";
import { useRead } from "../../core/ui/hooks.js";
import { Progress, useRequest } from "../../core/ui/progress.js";
import { isOnlyPrice, tariffOfPrice } from "./exact_price.js";
import { changePoint } from "./point_changes.js";

const FACTOR_MAX = 10; // a price that is so many times higher or lower may have a misplaced decimal mark

/** The field. It shows a point's price, unless the user is typing. */
export function PriceField({ point }) {
  const { currency, tariff_id: tariffId } = point;
  const [typed, setTyped] = useState(null);
  const [flaw, setFlaw] = useState(null);
  const [isBusy, setBusy] = useState(false); // one change at a time, so that they arrive in order
  const request = useRequest();
  const seen = useRef(point); // the point as it was when the user began to type
  if (typed === null) seen.current = point;
  const version = useRead(tariffId && ["tariff", tariffId], () => readTariff(tariffId)).data;
  const inUnits = (minor) => minor / 10 ** decimals(currency);
  const price = isOnlyPrice(version) ? Number(version.summary.prices[0].price) : inUnits(point.price_per_kwh_minor);
  const tariff = !isOnlyPrice(version) && tariffId?.split(".")[1];

  function edit(text) {
    setTyped(text);
    setFlaw(null);
  }

  /** @param {{value?: number, exact?: string}} wanted */
  async function save({ value: minor, exact }) {
    const next = Number(exact ?? inUnits(minor));
    if (next === price || !(await confirmChange(point, tariff, price, next))) return;
    const body =
      exact === undefined
        ? { price_per_kwh_minor: minor }
        : { tariff: await tariffOfPrice(point.node, exact, currency) };
    await changePoint(seen.current, body, request.send);
  }

  async function onChange({ target }) {
    const wanted = readRate(target.value, currency);
    setBusy(true);
    await pointerReleased(); // the Tab key that ended the input moves the focus first, too
    setFlaw(wanted.flaw ?? (await save(wanted).catch(explain)));
    setTyped(null);
    setBusy(false);
  }

  const messageId = `price-${point.id}`;
  const input = h("input", {
    class: "amount",
    inputmode: "decimal",
    autocomplete: "off",
    spellcheck: false,
    "aria-label": t("operator.price_of", { name: point.name }),
    "aria-describedby": messageId,
    "aria-invalid": flaw ? true : null,
    value: typed ?? writeDecimal(price, decimals(currency)),
    readOnly: isBusy,
    onInput: ({ target }) => edit(target.value),
    onKeyDown: ({ key }) => key === "Escape" && !isBusy && edit(null),
    onBlur: () => isBusy || setTyped(null),
    onChange,
  });
  const error = flaw && errorText(`${flaw} ${t("operator.stays", { price: unitPrice(price, currency) })}`);
  return h(
    "div",
    { class: "priced" },
    h("span", { class: "inline" }, input, caption(`${currency} / kWh`)),
    tariff && h("a", { class: "small", href: address("tariffs", point.node) }, t("operator.tariff", { name: tariff })),
    h("div", { class: "outcome", id: messageId }, request.isSending ? h(Progress, { entry: request.entry }) : error),
  );
}

/** Resolve to whether a price may change. The user is asked if it replaces a `tariff`, or differs much. */
function confirmChange({ name, currency }, tariff, price, next) {
  const [from, to] = [unitPrice(price, currency), unitPrice(next, currency)];
  const ask = (question, kept) =>
    confirm(question, t("operator.far_set", { to }), t("operator.far_keep", { from: kept }));
  if (tariff) return ask(t("operator.leave_tariff", { name, tariff, to }), tariff);
  return !differsMuch(next, price) || ask(t("operator.far", { name, from, to }), from);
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
