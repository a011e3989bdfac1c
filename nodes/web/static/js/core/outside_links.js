// Links to other sites. The page itself requests none of them.

export const MAP_COPYRIGHT = "https://www.openstreetmap.org/copyright";

/** Return the link to directions to a point's location, in the device's own maps if it has any; null without a place. */
export function directionsTo({ lat, lon, address }) {
  const place = lat !== null && lon !== null ? `${lat},${lon}` : address;
  if (!place) return null;
  const to = encodeURIComponent(place);
  if (/Android/.test(navigator.userAgent)) return `geo:0,0?q=${to}`;
  if (/iPhone|iPad|Macintosh/.test(navigator.userAgent)) return `https://maps.apple.com/?daddr=${to}`;
  return `https://www.openstreetmap.org/directions?to=${to}`;
}
