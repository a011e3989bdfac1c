// Web Mercator projection of the map, which is that of street tiles, and helpers for zoom, scale and clusters.

const DEGREE_M = 111_194.93; // along a meridian, on a sphere of 6,371,008.8 m
const STEPS = [1, 2, 5];
const RADIAN = Math.PI / 180;
const EDGE = 85.05112878; // the latitude at which the world is a square

/** Return how far north a latitude is drawn, in degrees of longitude. */
export const mercator = (lat) => Math.asinh(Math.tan(Math.max(-EDGE, Math.min(EDGE, lat)) * RADIAN)) / RADIAN;
const latitude = (north) => Math.atan(Math.sinh(Math.max(-180, Math.min(180, north)) * RADIAN)) / RADIAN;

/** Return a projection centred on `{lat, lon}` with `pixels` per degree of latitude there. */
export function projection({ lat, lon }, pixels, { width, height }) {
  const squeeze = Math.cos(latitude(mercator(lat)) * RADIAN);
  return {
    pixels,
    squeeze,
    x: (degrees) => width / 2 + (degrees - lon) * squeeze * pixels,
    y: (degrees) => height / 2 - (mercator(degrees) - mercator(lat)) * squeeze * pixels,
    lon: (x) => lon + (x - width / 2) / (squeeze * pixels),
    lat: (y) => latitude(mercator(lat) - (y - height / 2) / (squeeze * pixels)),
    metresPerPixel: DEGREE_M / pixels,
  };
}

/** Return the centre and the scale that show all places ({lat, lon}). */
export function fitting(places, { width, height }, margin = 48) {
  if (places.length === 0) return { center: { lat: 0, lon: 0 }, pixels: Math.min(width / 360, height / 180) };
  const [south, north] = range(places.map(({ lat }) => mercator(lat)));
  const [west, east] = range(places.map(({ lon }) => lon));
  const center = { lat: latitude((south + north) / 2), lon: (west + east) / 2 };
  const squeeze = Math.cos(center.lat * RADIAN);
  const pixels = Math.min(
    Math.max(1, width - 2 * margin) / Math.max(1e-9, (east - west) * squeeze),
    Math.max(1, height - 2 * margin) / Math.max(1e-9, (north - south) * squeeze),
    40_000,
  );
  return { center, pixels };
}

/** Return the smallest of 1, 2 or 5 times a power of ten that is not below `value`. */
export function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return (STEPS.find((step) => step * power >= value * 0.999999) ?? 10) * power;
}

/** Return the multiples of `step` between two numbers, at most `most`. */
export function multiples(from, to, step, most = 40) {
  const first = Math.ceil(from / step);
  return Array.from(
    { length: Math.min(most, Math.max(0, Math.floor(to / step) - first + 1)) },
    (_, at) => (first + at) * step,
  );
}

function range(values) {
  return [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];
}

/**
 * Cluster items ({x, y, …}) that are closer than about `px`: first by cells of a grid, then cells that are near each
 * other.
 */
export function clusters(items, px) {
  const cells = new Map();
  for (const item of items) {
    const key = `${Math.floor(item.x / px)} ${Math.floor(item.y / px)}`;
    if (!cells.has(key)) cells.set(key, { items: [], x: 0, y: 0 });
    const cell = cells.get(key);
    cell.items.push(item);
    cell.x += (item.x - cell.x) / cell.items.length;
    cell.y += (item.y - cell.y) / cell.items.length;
  }
  const groups = [];
  for (const cell of [...cells.values()].sort((a, b) => b.items.length - a.items.length)) {
    const near = groups.find((group) => Math.hypot(group.x - cell.x, group.y - cell.y) < px * 0.92);
    if (near === undefined) groups.push(cell);
    else {
      const total = near.items.length + cell.items.length;
      near.x += ((cell.x - near.x) * cell.items.length) / total;
      near.y += ((cell.y - near.y) * cell.items.length) / total;
      near.items.push(...cell.items);
    }
  }
  return groups;
}
