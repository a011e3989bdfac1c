// The map's button for streets. Nothing is loaded from the tile server before the user has asked.

import { actionButton, pageSetting, setText } from "../dom.js";
import { t } from "../i18n.js";
import { change, setting } from "../settings.js";
import { toast } from "../toast.js";

/**
 * Add the button to the map's element, unless the server has no streets. Returns `draw(projection, size)`;
 * `redraw()` has to call that.
 */
export function streetsSwitch(map, redraw) {
  const url = pageSetting("tiles");
  if (url === undefined) return () => {};
  const { host } = new URL(url);
  const isOn = () => setting("streets") === host; // the choice holds for this server only
  const button = actionButton(
    [],
    () => {
      change("streets", isOn() ? null : host);
      apply();
    },
    { class: "chip streets-switch", title: t("map.streets_from", { host }) },
  );
  let layer = null;

  async function apply() {
    setText(button, t(isOn() ? "map.hide_streets" : "map.show_streets"));
    const code = isOn() ? await import("./streets.js").catch(() => toast(t("map.no_streets"), "bad")) : undefined;
    layer?.end();
    layer = isOn() && code ? code.streets(url, pageSetting("tiles-credit")) : null;
    if (!layer) return;
    map.prepend(layer.element);
    map.append(layer.credit);
    redraw();
  }

  map.append(button);
  apply();
  return (at, size) => layer?.draw(at, size);
}
