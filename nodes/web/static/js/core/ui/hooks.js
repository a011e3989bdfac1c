// Hooks by which views read from the API, follow the time, and keep state that is only theirs.

import { useLayoutEffect, useMemo, useReducer, useRef, useState } from "preact/hooks";
import { firstPages, get } from "../api.js";
import { keepResponse, readResponse } from "../responses.js";
import { store } from "../store.js";

const REFRESH_MS = 20_000;

/**
 * Return `{data, error, state, refresh}` of `load()`, whose result the store keeps up to date. `key` names all that
 * `load` depends on, so a view never shows the data of other filters, and views with the same key share one request. A
 * falsy key reads nothing. With `everyMs` null, time alone causes no read.
 *
 * `data` is null until it is read. `state` is `loading`, `failed`, `partial` if the data names `missing` nodes, or `whole`.
 */
export function useRead(key, load, everyMs = REFRESH_MS) {
  const name = key && JSON.stringify(key);
  useLayoutEffect(() => (name ? keepResponse(name, load, everyMs) : undefined), [name]);
  const { data = null, error = null } = store.responses.get(name) ?? {};
  const refresh = (otherLoad) => store.responses.has(name) && readResponse(store.responses.get(name), otherLoad);
  return { data, error, state: stateOf(data, error), refresh };
}

function stateOf(data, error) {
  if (error !== null) return "failed";
  if (data === null) return "loading";
  return data.missing?.length > 0 ? "partial" : "whole";
}

/** As `useRead`, for one GET request; `values` are those of its query. A falsy path reads nothing. */
export const useGet = (path, values = {}, everyMs = REFRESH_MS) =>
  useRead(path && [path, values], () => get(path, values), everyMs);

/**
 * As `useRead`, for a list that grows on request. `load(count, known)` resolves to `count` pages of it, with `hasMore`.
 * `known` is the present data if only the last page is new. The result also has `hasMore` and `readMore()`.
 */
export function useLongRead(key, load, everyMs = REFRESH_MS) {
  const wanted = useMemo(() => ({ count: 1 }), [JSON.stringify(key)]);
  const reading = useRead(key, () => load(wanted.count), everyMs);
  function readMore() {
    wanted.count += 1;
    return reading.refresh(() => load(wanted.count, reading.data));
  }
  return { ...reading, hasMore: Boolean(reading.data?.hasMore), readMore };
}

/** As `useLongRead`, for the `firstPages` of a list of the API. The result also has `items`. A falsy path reads nothing. */
export function usePages(path, values, everyMs = REFRESH_MS, laterValues = {}) {
  const load = (count, known) => firstPages(path, values, count, known?.pages, laterValues);
  const reading = useLongRead(path && ["pages", path, values], load, everyMs);
  return { ...reading, items: reading.data?.items ?? [] };
}

/** Call `act` after each drawing in which `value` differs from that of the drawing before. */
export function useOnChange(value, act) {
  const former = useRef(value);
  useLayoutEffect(() => {
    if (value !== former.current) act();
    former.current = value;
  }, [value]);
}

/** Return a function that draws this component again. */
export function useRedraw() {
  const [, redraw] = useReducer((count) => count + 1, 0);
  return redraw;
}

/** Draw this component again at an interval, because it shows the time. A falsy interval stops that. */
export function useClock(everyMs) {
  const redraw = useRedraw();
  useLayoutEffect(() => {
    const timer = everyMs && setInterval(redraw, everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
}

/** Return a value once it has not changed for a while, as when the user has stopped typing; until then, the former value. */
export function useSettled(value, pauseMs) {
  const [settled, setSettled] = useState(value);
  useLayoutEffect(() => {
    const timer = setTimeout(() => setSettled(value), pauseMs);
    return () => clearTimeout(timer);
  }, [JSON.stringify(value)]);
  return settled;
}

/** Return a ref that has the value of the latest drawing, for a function that goes on after an `await`. */
export function useLatest(value) {
  const latest = useRef(value);
  latest.current = value;
  return latest;
}

/**
 * Return `{count, showMore, refAt}` for a list that shows its `first` rows, and `most` rows after `showMore()`. The link
 * that has `refAt(index)` of the first added row gets the focus, because the pressed button disappears.
 */
export function useShowMore(first, most = Infinity) {
  const [count, setCount] = useState(first);
  const firstAdded = useRef(null);
  useLayoutEffect(() => firstAdded.current?.focus(), [count]);
  return { count, showMore: () => setCount(most), refAt: (index) => (index === first ? firstAdded : null) };
}
