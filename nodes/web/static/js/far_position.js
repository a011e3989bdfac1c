// The question about a position that is far from all other points.

import { openDialog } from "./dialog.js";
import { h } from "./dom.js";
import { distance } from "./format.js";
import { t } from "./i18n.js";
import { metresBetween } from "./point_list.js";
import { points } from "./point_store.js";

const FAR_M = 300_000;

/** Resolve to the position to save: this one, or with latitude and longitude swapped; null if the user goes back. */
export async function checkedPosition({ lat, lon }, id) {
  const others = [...points.all()].filter((point) => point.id !== id && point.location.lat !== null);
  const nearest = (at) => others.map((point) => ({ name: point.name, metres: metresBetween(at, point.location) })).reduce((a, b) => (b.metres < a.metres ? b : a));
  if (lat === null || others.length === 0 || nearest({ lat, lon }).metres <= FAR_M) return { lat, lon };
  const swapped = { lat: lon, lon: lat };
  const isSwapped = Math.abs(lon) <= 90 && nearest(swapped).metres <= FAR_M;
  const say = (key, at) => t(key, { name: nearest(at).name, distance: distance(nearest(at).metres) });
  const choice = (name, isFirst) => h("button", { type: "button", class: isFirst ? "primary" : null, autofocus: name === "back", onclick: () => dialog.close(name) }, t(`far.${name}`));
  const choices = [isSwapped && choice("swap", true), choice("keep", !isSwapped), choice("back")];
  const dialog = h("dialog", { class: "dialog", "aria-labelledby": "question" }, h("div", { class: "stack" }, h("p", { id: "question" }, say("far.ask", { lat, lon }), isSwapped && ` ${say("far.swapped", swapped)}`), h("div", { class: "buttons" }, choices)));
  return { swap: swapped, keep: { lat, lon } }[await openDialog(dialog)] ?? null;
}
