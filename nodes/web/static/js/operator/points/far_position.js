// Asks before a point gets a position far from all others, which is often a swap of latitude and longitude.

import { distance, joinWords } from "../../core/format.js";
import { t } from "../../core/i18n.js";
import { metresBetween } from "../../core/point_facts.js";
import { points } from "../../core/point_store.js";
import { choose, closingButton } from "../../core/ui/dialog.js";

const FAR_M = 300_000;

/** Resolve to the position to save: this one, or with latitude and longitude swapped; null if the user goes back. */
export async function checkedPosition({ lat, lon }, id) {
  const others = points.all().filter((point) => point.id !== id && point.location.lat !== null);
  const nearest = (at) =>
    others
      .map((point) => ({ name: point.name, metres: metresBetween(at, point.location) }))
      .reduce((a, b) => (b.metres < a.metres ? b : a));
  if (lat === null || others.length === 0 || nearest({ lat, lon }).metres <= FAR_M) return { lat, lon };
  const swapped = { lat: lon, lon: lat };
  const isSwapped = Math.abs(lon) <= 90 && nearest(swapped).metres <= FAR_M;
  const say = (key, at) => t(key, { name: nearest(at).name, distance: distance(nearest(at).metres) });
  const choice = (name, isFirst) =>
    closingButton(t(`far.${name}`), name, { class: isFirst ? "primary" : null, autofocus: name === "back" });
  const choices = [isSwapped && choice("swap", true), choice("keep", !isSwapped), choice("back")];
  const question = joinWords([say("far.ask", { lat, lon }), isSwapped && say("far.swapped", swapped)]);
  return { swap: swapped, keep: { lat, lon } }[await choose(question, choices)] ?? null;
}
