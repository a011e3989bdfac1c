// The map's button for streets. Nothing is loaded from the tile server before the user has asked.

import { h } from "preact";
import { useState } from "preact/hooks";
import { t } from "../i18n.js";
import { MAP_COPYRIGHT } from "../outside_links.js";
import { pageSetting } from "../page.js";
import { change, setting } from "../settings.js";
import { redraw } from "../store.js";
import { toast } from "../toast.js";
import { actionButton } from "../ui/elements.js";
import { useModule } from "../ui/lazy_view.js";

const TILES_URL = pageSetting("tiles"); // undefined if the server has no streets
const HOST = TILES_URL && new URL(TILES_URL).host;

/** Return the map's `tiles`, the `button` that switches them, and the `credit` for their source. `isReady`: the map has a view. */
export function useStreets(isReady) {
  const isOn = HOST !== undefined && setting("streets") === HOST; // the choice holds for this server only
  const module = useModule(
    isOn,
    () => import("./streets.js"),
    () => toast(t("map.no_streets"), "bad"),
  );
  const [hasFailed, setFailed] = useState(false);
  function toggle() {
    change("streets", isOn ? null : HOST);
    redraw();
  }
  const label = t(isOn ? "map.hide_streets" : "map.show_streets");
  const title = t("map.streets_from", { host: HOST });
  return {
    tiles: module && isReady && h(module.Streets, { url: TILES_URL, setFailed }),
    button: HOST && actionButton(label, toggle, { class: "chip streets-switch", title }),
    credit: module && h("p", { class: "credit", role: "status" }, hasFailed ? t("map.no_streets") : source()),
  };
}

function source() {
  const words = pageSetting("tiles-credit");
  return words.includes("OpenStreetMap")
    ? h("a", { href: MAP_COPYRIGHT, target: "_blank", rel: "noopener" }, words)
    : words;
}
