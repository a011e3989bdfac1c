// A point's price with more decimals than its currency has, such as 0.289, is a tariff with only that price.

import { call, get } from "../../core/api.js";
import { ifVersion } from "../../core/if_unchanged.js";

/** Whether a version of a tariff has nothing but a price per kWh. */
export const isOnlyPrice = (version) =>
  Object.keys(version?.short_form ?? {})
    .sort()
    .join() === "currency,energy" && Object.keys(version.groups).length === 0;

/** Resolve to the name of a node's tariff with only this price, which is created if there is none. */
export async function tariffOfPrice(node, price, currency) {
  const { items } = await get("/v1/tariffs", { node });
  const stem = `kwh-${price.replace(".", "-")}-${currency.toLowerCase()}`;
  for (let number = 1; ; number += 1) {
    const name = number === 1 ? stem : `${stem}-${number}`;
    const known = items.find((each) => each.name === name);
    if (known === undefined)
      await call("PUT", ifVersion(`/v1/tariffs/${node}.${name}`, 0), { body: { currency, energy: price } });
    if (known === undefined || (isOnlyPrice(known) && known.short_form.energy === price)) return name;
  }
}
