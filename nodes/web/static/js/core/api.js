// HTTP client for the nodes' API.

import { t } from "./i18n.js";
import { pageSetting } from "./page.js";
import { syncClock } from "./server_time.js";
import { toast } from "./toast.js";

const TIMEOUT_MS = 8_000; // nodes themselves give up after 5 s
const NO_RESPONSE = /:owner-(unreachable|timeout)$/;
/** The refusals of a repeated request that say nothing about its earlier attempts. */
const UNKNOWABLE = [
  "outcome-lost",
  "precondition-invalid", // a node of 0.16.0 can't settle
  "not-found", // a node of 0.16.0 lacks the route
  "idempotency-key-reused",
  "forbidden",
  "driver-blocked",
];
const ROOT = new URL(pageSetting("api") ?? "/", document.baseURI);

/** Path below which the API is: `/`, or a longer one behind a proxy. */
export const rootPath = ROOT.pathname;

/** Return the URL of an API path such as `/v1/points`. */
export const apiUrl = (path) => new URL(path.slice(1), ROOT);

/** Return the milliseconds of a response's `Retry-After`, which a proxy may write as a date; null without a valid one. */
export function retryAfterMs(headers) {
  const text = headers.get("Retry-After");
  const ms = /^\d+$/.test(text) ? text * 1000 : Date.parse(text) - (Date.parse(headers.get("Date")) || Date.now());
  return Number.isNaN(ms) ? null : Math.max(0, ms);
}

/** An error response with problem details (RFC 9457). */
export class Problem extends Error {
  constructor(status, body, waitMs) {
    super(typeof body.detail === "string" ? body.detail : `HTTP ${status}`);
    this.status = status;
    this.body = body;
    this.kind =
      String(body.type ?? "")
        .split(":")
        .pop() || "http-error";
    this.retryAfterMs = waitMs;
  }

  /** Whether the failure is temporary: the request may succeed later, or may have taken effect already. */
  get isPassing() {
    return this.status >= 500 || this.status === 429 || this.status === 408;
  }
}

/** Whether the `Problem` of a repeated or settled request leaves its outcome unknown for good. */
export const isUnknowable = ({ kind }) => UNKNOWABLE.includes(kind);

/** No response arrived, so it is unknown whether the request took effect. */
export class Unreachable extends Error {
  retryAfterMs = null;
}

let onUnreachable = () => {};
let onUnauthenticated = null;
let onForbidden = () => {};
let onMissing = (_node) => {};
let onUnconfirmed = (_request) => {};
let onConfirmed = (_request) => {};
let onChangeSent = () => {};

/**
 * Set the hooks: `onUnreachable` after a request without a response; `onUnauthenticated` after a 401, whose promise
 * resolves when the user has signed in; `onForbidden` after a 403; `onMissing` with each node that, according to a
 * response, doesn't respond; `onUnconfirmed` with the `{method, path, body}` of a change that has no idempotency key, and
 * whose outcome is unknown; `onConfirmed` with such a change that has succeeded; `onChangeSent` after every change,
 * whatever its outcome.
 */
export function install(hooks) {
  ({
    onUnreachable = onUnreachable,
    onUnauthenticated = onUnauthenticated,
    onForbidden = onForbidden,
    onMissing = onMissing,
    onUnconfirmed = onUnconfirmed,
    onConfirmed = onConfirmed,
    onChangeSent = onChangeSent,
  } = hooks);
}

/**
 * Send a request and return `{status, data, headers}` of the 2xx response. Throws `Problem` or `Unreachable`. After a
 * 401 it waits for the user to sign in and repeats the request, unless `signsIn` or then `mayRepeat()` is false. A `body`
 * is sent as JSON, unless it is a file.
 * @param {string} method
 * @param {string} path
 * @param {{body?: object, key?: string, headers?: object, timeoutMs?: number, signsIn?: boolean, mayRepeat?: () => boolean}} [options]
 */
export async function call(method, path, options = {}) {
  const { body, key, signsIn = true } = options;
  const isChange = method !== "GET" && signsIn && !path.includes("/preview") && !("preview" in (body ?? {}));
  try {
    const response = await exchange(method, path, options);
    if (isChange && key === undefined) onConfirmed({ method, path, body });
    if (isChange) warnIfUnchecked(response.headers);
    return response;
  } catch (error) {
    const isOpen = error instanceof Unreachable || error.body?.outcome === "unknown";
    if (isChange && isOpen && key === undefined) onUnconfirmed({ method, path, body });
    throw error;
  } finally {
    if (isChange) onChangeSent();
  }
}

/** Say if an older node has made a change without comparing the version that the request names. */
function warnIfUnchecked(headers) {
  if (/\bif_(version|stop)\b/.test(headers.get("Recarga-Ignored-Parameters") ?? ""))
    toast(t("changed.unchecked"), "bad");
}

async function exchange(
  method,
  path,
  { body = undefined, key = undefined, headers = {}, timeoutMs = TIMEOUT_MS, signsIn = true, mayRepeat = () => true },
) {
  for (;;) {
    const response = await send(method, path, { body, key, headers, timeoutMs });
    if (response.status === 401 && signsIn && onUnauthenticated !== null && !(await isStillSignedIn(path))) {
      await onUnauthenticated();
      if (mayRepeat()) continue;
    }
    if (response.status === 403) onForbidden();
    const data = await read(response);
    reportMissing(data);
    const warnings = path.includes("/preview") ? [] : (data?.warnings ?? []); // what was saved has a flaw
    for (const text of warnings) toast(text, "bad");
    if (response.ok) return { status: response.status, data, headers: response.headers };
    throw new Problem(response.status, data ?? {}, retryAfterMs(response.headers));
  }
}

/** Whether a 401 is only that of the node that `path` names: the page's own node still accepts the token. */
const isStillSignedIn = async (path) => /[?&]node=/.test(path) && (await send("GET", "/v1/session")).ok;

/** Report the nodes that don't respond: those in a list's `missing`, or the node of a problem. */
function reportMissing(data) {
  const problems = Array.isArray(data?.missing) ? data.missing : [data];
  for (const problem of problems) if (silentNodeOf(problem)) onMissing(problem.node);
}

/** Return the node that, according to a problem's body, doesn't respond; null for any other problem. */
export const silentNodeOf = (problem) => (problem?.node && NO_RESPONSE.test(problem.type) ? problem.node : null);

/** Return why a node's data is missing, by a problem or an entry of `missing`. Its address may have a node of another cluster. */
export const silenceOf = (problem) => (problem?.refusal ? "refuses_server" : "no_response");

/** Return the data of a GET request; `values` are those of its query. */
export const get = async (path, values = {}, options = {}) => (await call("GET", path + query(values), options)).data;

/** Return the items of all pages of a list. */
export async function allItems(path, values) {
  const items = [];
  let cursor = null;
  do {
    const page = await get(path, { ...values, cursor });
    items.push(...page.items);
    cursor = page.next_cursor;
  } while (cursor);
  return items;
}

/**
 * Return `{items, missing, hasMore, pages}` of the first `count` pages of a list. `known` are pages that needn't be read
 * again. `laterValues` are added to the query of every page but the first.
 */
export async function firstPages(path, values, count, known = undefined, laterValues = {}) {
  const pages = known ? [...known] : [await get(path, values)];
  while (pages.length < count && pages.at(-1).next_cursor)
    pages.push(await get(path, { ...values, ...laterValues, cursor: pages.at(-1).next_cursor }));
  return { ...joinPages(pages), hasMore: Boolean(pages.at(-1).next_cursor), pages };
}

/** Return `{items, missing}` of pages of lists of all nodes. */
export const joinPages = (pages) => ({
  items: pages.flatMap(({ items }) => items),
  missing: [...new Set(pages.flatMap(missingNodes))],
});

async function send(method, path, { body = undefined, key = undefined, headers = {}, timeoutMs = TIMEOUT_MS } = {}) {
  const all = { Accept: "application/json", ...headers };
  if (method !== "GET") all["Recarga-Client"] = "web"; // CSRF protection: a form of another site cannot send headers
  const isFile = body instanceof Blob;
  if (body !== undefined) all["Content-Type"] = isFile ? "application/octet-stream" : "application/json";
  if (key !== undefined) all["Idempotency-Key"] = key;
  try {
    const response = await fetch(apiUrl(path), {
      method,
      headers: all,
      body: body === undefined || isFile ? body : JSON.stringify(body),
      signal: AbortSignal.timeout(timeoutMs),
      cache: "no-store",
      credentials: "same-origin",
      redirect: "error",
    });
    syncClock(response.headers.get("Date"));
    return response;
  } catch (error) {
    onUnreachable();
    throw new Unreachable(error.message);
  }
}

async function read(response) {
  try {
    const text = await response.text();
    return text === "" ? null : JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    onUnreachable();
    throw new Unreachable(error.message);
  }
}

/** Return a query string without the values that are null, undefined or empty. */
export function query(values) {
  const given = Object.entries(values).filter(([, value]) => value !== null && value !== undefined && value !== "");
  return given.length === 0 ? "" : `?${new URLSearchParams(given)}`;
}

/** Return the ids of the nodes that a list of all nodes lacks. */
export const missingNodes = (page) => page.missing?.map(({ node }) => node) ?? [];
