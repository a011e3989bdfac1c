// Shows a view that still builds its own elements inside the pages that Preact draws.

import { h } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

/** Return a component for `view(place, argument)`, which returns a function that ends it. */
export const legacyView = (view) =>
  function Legacy({ argument, ...props }) {
    const marker = useRef(null);
    useLayoutEffect(() => {
      const place = marker.current;
      return view(place, argument ?? props) ?? undefined;
    }, []);
    return h("div", { ref: marker, style: "display: contents" });
  };
