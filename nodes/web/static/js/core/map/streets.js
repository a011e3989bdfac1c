// Streets below the map's points: raster tiles in the Web Mercator grid. Only the visible ones are requested, and only
// once the map stands still.

import { h, setChildren } from "../dom.js";
import { t } from "../i18n.js";
import { MAP_COPYRIGHT } from "../outside_links.js";
import { mercator } from "./projection.js";

const TILE_PX = 256;
const NEAREST_ZOOM = 19;
const STILL_MS = 150;

/** Return `{element, credit, draw(projection, size), end}`. `url` has `{z}`, `{x}` and `{y}`; `words` name the source. */
export function streets(url, words) {
  const element = h("div", { class: "streets", "aria-hidden": "true" });
  const source = words.includes("OpenStreetMap")
    ? h("a", { href: MAP_COPYRIGHT, target: "_blank", rel: "noopener" }, words)
    : words;
  const credit = h("p", { class: "credit", role: "status" }, source);
  const images = new Map(); // by "z/x/y"
  let wanted = new Set();
  let world = null; // its width and the place of its north-west corner, in pixels of the map
  let timer;

  function place(image) {
    const [z, x, y] = image.dataset.tile.split("/").map(Number);
    const edge = (origin, index) => Math.round(origin + (index * world.px) / 2 ** z); // whole pixels leave no seams
    const [left, top] = [edge(world.left, x), edge(world.top, y)];
    Object.assign(image.style, {
      left: `${left}px`,
      top: `${top}px`,
      width: `${edge(world.left, x + 1) - left}px`,
      height: `${edge(world.top, y + 1) - top}px`,
    });
  }

  function request() {
    const z = Math.min(NEAREST_ZOOM, Math.max(0, Math.round(Math.log2(world.px / TILE_PX))));
    const visible = (origin, length) => {
      const first = Math.max(0, Math.floor((-origin / world.px) * 2 ** z));
      const after = Math.min(2 ** z, Math.ceil(((length - origin) / world.px) * 2 ** z));
      return Array.from({ length: Math.max(0, after - first) }, (_, at) => first + at);
    };
    wanted = new Set(
      visible(world.left, world.width).flatMap((x) => visible(world.top, world.height).map((y) => `${z}/${x}/${y}`)),
    );
    for (const tile of wanted) {
      if (images.has(tile) && !images.get(tile).hidden) continue;
      const [, x, y] = tile.split("/");
      // Tile servers want to know the site, and the page's own policy sends no referrer.
      const image = h("img", {
        alt: "",
        referrerpolicy: "strict-origin",
        dataset: { tile },
        onload: tidy,
        onerror: () => {
          image.hidden = true;
          tidy();
        },
      });
      image.src = url.replaceAll("{z}", z).replaceAll("{x}", x).replaceAll("{y}", y);
      images.get(tile)?.remove();
      images.set(tile, image);
      place(image);
      element.append(image);
    }
    drop((image) => !image.complete);
    tidy();
  }

  /** Remove those of the tiles that are no longer wanted for which `isDone` holds. */
  function drop(isDone) {
    for (const [tile, image] of images) {
      if (wanted.has(tile) || !isDone(image)) continue;
      image.removeAttribute("src"); // ends its request
      image.remove();
      images.delete(tile);
    }
  }

  /** Once the wanted tiles have arrived, remove the earlier ones that stood in for them. */
  function tidy() {
    const all = [...wanted].map((tile) => images.get(tile));
    if (!all.every(({ complete }) => complete)) return;
    drop(() => true);
    const isShown = all.some(({ naturalWidth }) => naturalWidth > 0);
    element.classList.toggle("shown", isShown);
    setChildren(credit, isShown || all.length === 0 ? source : t("map.no_streets"));
  }

  function draw(at, { width, height }) {
    const px = 360 * at.pixels * at.squeeze;
    const next = { px, left: at.x(-180), top: at.y(0) - (px * mercator(90)) / 360, width, height };
    if (JSON.stringify(next) === JSON.stringify(world)) return;
    world = next;
    images.forEach(place);
    clearTimeout(timer);
    timer = setTimeout(request, STILL_MS);
  }

  function end() {
    clearTimeout(timer);
    wanted = new Set();
    drop(() => true);
    element.remove();
    credit.remove();
  }

  return { element, credit, draw, end };
}
