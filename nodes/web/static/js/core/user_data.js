// What the browser stores for its present user, such as unconfirmed requests and a trip's draft.
//
// One rule keeps this data, and all that the page shows, from the next user: when the user changes, the data is deleted
// and every tab loads the page anew. Only a tab in whose form a driver has just typed another name goes on.

import { rootPath } from "./api.js";
import { keep, recall, storedNames } from "./settings.js";

const SUFFIX = rootPath === "/" ? "" : ` ${rootPath}`; // a proxy may have several networks at one origin
const USER = `user${SUFFIX}`;

let user = recall(USER, null); // null: nobody has signed in, or given a name
let isLeaving = false;

/** Whether the page still belongs to the browser's user. If not, the page is about to be loaded anew. */
export const isCurrent = () => !isLeaving;

/** Whether the page belongs to somebody else than `next`. */
export const isOfOther = (next) => user !== null && user !== next;

/** Return a value of the user's, or the fallback. */
export const recallOwn = (name, fallback) => recall(name + SUFFIX, fallback);

/** Store a value of the user's, unless the user has just changed in this tab or in another. */
export function keepOwn(name, value) {
  if (isCurrent() && recall(USER, null) === user) keep(name + SUFFIX, value);
}

/**
 * Note who the browser's user is; null: nobody. Returns whether the page goes on, and is not loaded anew. The first user
 * takes over what was entered before, unless they sign in: the data may then be of a session that has expired.
 */
export function noteUser(next, { signsIn = false } = {}) {
  const inherits = user === null && signsIn && ownNames().length > 0;
  if (isOfOther(next) || inherits) {
    if (next === null || recall(USER, null) !== next) clearFor(next); // else another tab has done so
    leave();
  } else if (user !== next) {
    user = next;
    keep(USER, next);
  }
  return !isLeaving;
}

/** Let this tab go on for another user. The stored data is deleted, and the other tabs are loaded anew. */
export function handOver(next) {
  clearFor(next);
  user = next;
}

function ownNames() {
  const isOwn = (name) => (SUFFIX === "" ? !name.includes(" /") : name.endsWith(SUFFIX));
  return storedNames().filter((name) => isOwn(name) && name !== "settings" && name !== USER);
}

function clearFor(next) {
  for (const name of ownNames()) keep(name, null);
  keep(USER, next);
}

/** Load the page anew, at its start if the address may be the former user's. An invitation is the next user's. */
function leave() {
  if (isLeaving) return;
  isLeaving = true;
  document.body.hidden = true;
  if (user !== null && !location.hash.startsWith("#/invite/")) history.replaceState(null, "", "#/");
  location.reload();
}

function followOtherTabs() {
  if (recall(USER, null) !== user) leave();
}

addEventListener("storage", followOtherTabs);
addEventListener("pageshow", ({ persisted }) => persisted && followOtherTabs()); // a cached page has missed the events
