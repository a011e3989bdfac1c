// Streets below the map's points: raster tiles in the Web Mercator grid. Only the visible ones are requested, and only
// once the map stands still. A tile is named "z/x/y".

import { h } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { useOnChange, useSettled } from "../ui/hooks.js";
import { camera, presentView } from "./camera.js";
import { mercator } from "./projection.js";

const TILE_PX = 256;
const NEAREST_ZOOM = 19;
const STILL_MS = 150;

/** The tiles. `url` has `{z}`, `{x}` and `{y}`. `setFailed(hasFailed)` learns whether none of them could be loaded. */
export function Streets({ url, setFailed }) {
  const world = presentWorld();
  const stillWorld = useSettled(world, STILL_MS);
  const wanted = visibleTiles(stillWorld);
  const [loaded, setLoaded] = useState([]);
  const [failed, setFailedTiles] = useState([]);
  const [isShown, setShown] = useState(false);
  useOnChange(JSON.stringify(stillWorld), () => setFailedTiles([])); // they are requested again after each move

  // Earlier tiles stand in for the wanted tiles until all of these have arrived.
  const haveArrived = wanted.every((tile) => loaded.includes(tile) || failed.includes(tile));
  useLayoutEffect(() => {
    if (!haveArrived) return;
    const kept = loaded.filter((tile) => wanted.includes(tile));
    setLoaded(kept);
    setShown(kept.length > 0);
    setFailed(kept.length === 0 && wanted.length > 0);
  }, [haveArrived, wanted.join()]);

  function image(tile) {
    const [z, x, y] = tile.split("/");
    return h("img", {
      key: tile,
      ref: endsRequest,
      alt: "",
      referrerpolicy: "strict-origin", // tile servers want to know the site, and the page's own policy sends no referrer
      src: url.replaceAll("{z}", z).replaceAll("{x}", x).replaceAll("{y}", y),
      style: boxOf(tile, world),
      onLoad: () => setLoaded((others) => [...others, tile]),
      onError: () => setFailedTiles((others) => [...others, tile]),
    });
  }

  const standIns = loaded.filter((tile) => !wanted.includes(tile));
  const tiles = [...standIns, ...wanted.filter((tile) => !failed.includes(tile))];
  return h("div", { class: isShown ? "streets shown" : "streets", "aria-hidden": "true" }, tiles.map(image));
}

/** The ref of an image whose request ends when the image is removed. */
const endsRequest = (image) => () => image.removeAttribute("src");

/** Return the world's width `px` and its north-west corner, in pixels of the map, and the size of the map. */
function presentWorld() {
  const view = presentView();
  const px = 360 * view.pixels * view.squeeze;
  const { width, height } = camera.size;
  return { px, left: view.x(-180), top: view.y(0) - (px * mercator(90)) / 360, width, height };
}

function visibleTiles({ px, left, top, width, height }) {
  const z = Math.min(NEAREST_ZOOM, Math.max(0, Math.round(Math.log2(px / TILE_PX))));
  function indices(origin, length) {
    const first = Math.max(0, Math.floor((-origin / px) * 2 ** z));
    const after = Math.min(2 ** z, Math.ceil(((length - origin) / px) * 2 ** z));
    return Array.from({ length: Math.max(0, after - first) }, (_, at) => first + at);
  }
  return indices(left, width).flatMap((x) => indices(top, height).map((y) => `${z}/${x}/${y}`));
}

/** Return a tile's place as a style. */
function boxOf(tile, world) {
  const [z, x, y] = tile.split("/").map(Number);
  const edge = (origin, index) => Math.round(origin + (index * world.px) / 2 ** z); // whole pixels leave no seams
  const left = edge(world.left, x);
  const top = edge(world.top, y);
  return {
    left: `${left}px`,
    top: `${top}px`,
    width: `${edge(world.left, x + 1) - left}px`,
    height: `${edge(world.top, y + 1) - top}px`,
  };
}
