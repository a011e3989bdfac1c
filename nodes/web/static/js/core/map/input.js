// Pointer, touch, wheel and keyboard input of the map. Arrows pan, or move the focus from mark to mark if one has it.

const MARK = ".marks > g";
const STILL_PX = 5; // movement below this is still a click

/**
 * Listen to events of the map's picture. Calls `pan(dx, dy)`, `zoom(factor, x, y, isAnimated)`, `choose(shape)` and
 * `showTip(mark or null)`.
 */
export function gestures(picture, { pan, zoom, choose, showTip }) {
  const fingers = new Map();
  let movedPx = 0;
  picture.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    fingers.set(event.pointerId, { x: event.offsetX, y: event.offsetY });
    movedPx = 0;
  });
  picture.addEventListener("pointermove", (event) => {
    const before = fingers.get(event.pointerId);
    if (before === undefined) return showTip(event.target.closest(MARK));
    const box = picture.getBoundingClientRect();
    const here = { x: event.clientX - box.left, y: event.clientY - box.top };
    movedPx += Math.hypot(here.x - before.x, here.y - before.y);
    if (movedPx < STILL_PX) return undefined;
    picture.setPointerCapture(event.pointerId);
    showTip(null);
    if (fingers.size === 2) {
      const other = [...fingers.entries()].find(([id]) => id !== event.pointerId)[1];
      zoom(
        Math.hypot(here.x - other.x, here.y - other.y) /
          Math.max(1, Math.hypot(before.x - other.x, before.y - other.y)),
        other.x,
        other.y,
        false,
      );
    } else pan(before.x - here.x, before.y - here.y);
    fingers.set(event.pointerId, here);
    return undefined;
  });
  const lift = (event) => fingers.delete(event.pointerId);
  picture.addEventListener("pointerup", lift);
  picture.addEventListener("pointercancel", lift);
  picture.addEventListener("pointerleave", () => showTip(null));
  picture.addEventListener("click", (event) => {
    const group = event.target.closest(MARK);
    if (group !== null && movedPx < STILL_PX) choose(group.shape);
  });
  picture.addEventListener("focusin", (event) => showTip(event.target.closest(MARK)));
  picture.addEventListener("focusout", () => showTip(null));
  picture.addEventListener(
    "wheel",
    (event) => {
      event.preventDefault();
      zoom(Math.exp(-event.deltaY * (event.ctrlKey ? 0.01 : 0.0018)), event.offsetX, event.offsetY, false);
    },
    { passive: false },
  );
}

/**
 * Listen to keys on `element`. `marks`: the group of marks, each with its `shape`; `middle()` returns the picture's
 * centre.
 */
export function mapKeys(element, marks, { middle, pan, zoom, fit, choose }) {
  function nearest(x, y, accepts = (_shape) => true) {
    const distanceTo = (group) => Math.hypot(group.shape.x - x, group.shape.y - y);
    return [...marks.children].filter((group) => accepts(group.shape)).sort((a, b) => distanceTo(a) - distanceTo(b))[0];
  }

  function onKey(event) {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest("button")) return;
    const onMark = event.target.closest(".marks > g");
    const way = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[event.key];
    const act = {
      "+": () => zoom(1.6),
      "=": () => zoom(1.6),
      "-": () => zoom(0.625),
      0: () => fit(true),
      Enter: () => (onMark === null ? nearest(...middle())?.focus() : choose(onMark.shape)),
      Escape: () => element.focus(),
    }[event.key];
    if (way !== undefined && onMark !== null) toNeighbour(onMark.shape, way);
    else if (way !== undefined) pan(way[0] * 80, way[1] * 80, true);
    else if (act !== undefined) act();
    else return;
    event.preventDefault();
  }

  function toNeighbour({ x, y }, [dx, dy]) {
    const lies = (shape) =>
      (shape.x - x) * dx + (shape.y - y) * dy > 4 &&
      Math.abs((shape.x - x) * dy) + Math.abs((shape.y - y) * dx) <=
        1.2 * Math.abs((shape.x - x) * dx + (shape.y - y) * dy);
    nearest(x, y, lies)?.focus();
  }

  element.addEventListener("keydown", onKey);
}
