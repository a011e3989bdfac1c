// Event emitter for one kind of event.

/** `subscribe(listener)` returns a function that unsubscribes; `emit(...)` calls all listeners. */
export function emitter() {
  const listeners = new Set();
  return {
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    emit(...args) {
      for (const listener of [...listeners]) listener(...args);
    },
  };
}
