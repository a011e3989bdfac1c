// Pointer, touch, wheel and keyboard input of the map. Arrows pan, or move the focus from mark to mark if one has it.

import { useRef } from "preact/hooks";
import { camera, pan, zoom } from "./camera.js";

const STILL_PX = 5; // movement below this is still a click
const ARROW_PX = 80;
const DIRECTIONS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

const distanceBetween = (a, b) => Math.hypot(a.x - b.x, a.y - b.y);

/** Return the shape of the mark at which an event has happened, or undefined. */
function shapeAt({ target }, shapes) {
  const key = target.closest(".marks > g")?.dataset.key;
  return shapes.find((shape) => shape.key === key);
}

/** Return the event listeners of the map's picture. They call `choose(shape)`, and `showTip(shape or undefined)`. */
export function useGestures({ shapes, choose, showTip }) {
  const { current: fingers } = useRef(new Map()); // the last position of each pointer that is down
  const movedPx = useRef(0);

  function onPointerDown(event) {
    if (event.button !== 0) return;
    fingers.set(event.pointerId, positionOf(event));
    movedPx.current = 0;
  }

  function onPointerMove(event) {
    const before = fingers.get(event.pointerId);
    if (before === undefined) return showTip(shapeAt(event, shapes));
    const here = positionOf(event);
    movedPx.current += distanceBetween(here, before);
    if (movedPx.current < STILL_PX) return;
    event.currentTarget.setPointerCapture(event.pointerId);
    hideTip();
    if (fingers.size === 2) pinch(before, here);
    else pan(before.x - here.x, before.y - here.y);
    fingers.set(event.pointerId, here);
  }

  /** Zoom around the other finger. */
  function pinch(before, here) {
    const other = [...fingers.values()].find((finger) => finger !== before);
    zoom(distanceBetween(here, other) / Math.max(1, distanceBetween(before, other)), other.x, other.y, false);
  }

  function onClick(event) {
    const shape = shapeAt(event, shapes);
    if (shape !== undefined && movedPx.current < STILL_PX) choose(shape);
  }

  const lift = (event) => fingers.delete(event.pointerId);
  const hideTip = () => showTip(undefined);
  return {
    onPointerDown,
    onPointerMove,
    onPointerUp: lift,
    onPointerCancel: lift,
    onPointerLeave: hideTip,
    onClick,
    onFocusIn: (event) => showTip(shapeAt(event, shapes)),
    onFocusOut: hideTip,
    onWheel,
  };
}

function positionOf({ currentTarget: picture, clientX, clientY }) {
  const { left, top } = picture.getBoundingClientRect();
  return { x: clientX - left, y: clientY - top };
}

function onWheel(event) {
  event.preventDefault();
  const { x, y } = positionOf(event);
  zoom(Math.exp(-event.deltaY * (event.ctrlKey ? 0.01 : 0.0018)), x, y, false);
}

/** Act on a key that was pressed in the map. */
export function handleKey(event, { shapes, choose, fitAll }) {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest("button")) return;
  const map = event.currentTarget;
  const focused = shapeAt(event, shapes);
  const middle = { x: camera.size.width / 2, y: camera.size.height / 2 };

  function focusNearest(place, candidates) {
    const [nearest] = candidates.toSorted((a, b) => distanceBetween(a, place) - distanceBetween(b, place));
    map.querySelector(`.marks > [data-key="${nearest?.key}"]`)?.focus();
  }

  function move([dx, dy]) {
    if (focused === undefined) return pan(dx * ARROW_PX, dy * ARROW_PX, true);
    focusNearest(
      focused,
      shapes.filter((shape) => liesInDirection(shape, focused, dx, dy)),
    );
  }

  const act = {
    "+": () => zoom(1.6),
    "=": () => zoom(1.6),
    "-": () => zoom(0.625),
    0: fitAll,
    Enter: () => (focused === undefined ? focusNearest(middle, shapes) : choose(focused)),
    Escape: () => map.focus(),
  }[event.key];
  if (event.key in DIRECTIONS) move(DIRECTIONS[event.key]);
  else if (act !== undefined) act();
  else return;
  event.preventDefault();
}

/** Whether a shape lies in a sector of about 100 degrees around a direction from another shape. */
function liesInDirection(shape, from, dx, dy) {
  const ahead = (shape.x - from.x) * dx + (shape.y - from.y) * dy;
  const aside = Math.abs((shape.x - from.x) * dy + (shape.y - from.y) * dx);
  return ahead > 4 && aside <= 1.2 * ahead;
}
