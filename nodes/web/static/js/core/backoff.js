// Exponential backoff with jitter.

/**
 * `next()` returns the next pause in ms, random between half and all of the present maximum; `reset()` starts over.
 */
export function backoff(firstMs, mostMs) {
  let attempt = 0;
  return {
    next() {
      const most = Math.min(mostMs, firstMs * 2 ** attempt);
      attempt += 1;
      return most / 2 + (Math.random() * most) / 2;
    },
    reset() {
      attempt = 0;
    },
  };
}

/** Return a pause whose promise `done` resolves after `ms`, or when `wake()` is called. */
export function pause(ms) {
  let wake;
  const done = new Promise((resolve) => {
    wake = resolve;
    setTimeout(resolve, ms);
  });
  return { done, wake };
}
