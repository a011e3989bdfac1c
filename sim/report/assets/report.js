// Progressive enhancement; the page is complete without it. First part: the charts' tooltips, without the browser's delay.
(() => {
  const tip = document.createElement("div");
  tip.className = "tip";
  tip.setAttribute("aria-hidden", "true");
  tip.hidden = true;
  document.body.append(tip);
  const words = new WeakMap();

  const wordsOf = (element) => {
    const title = element.querySelector(":scope > title");
    if (title) {
      words.set(element, title.textContent);
      title.remove();
    }
    return words.get(element);
  };

  const show = (event) => {
    const element = event.target instanceof Element ? event.target.closest("svg rect, svg circle") : null;
    const said = element && wordsOf(element);
    tip.hidden = !said;
    if (!said) return;
    tip.textContent = said;
    const { offsetWidth: width, offsetHeight: height } = tip;
    const left = Math.min(event.clientX + 14, document.documentElement.clientWidth - width - 8);
    const above = event.clientY - height - 12;
    tip.style.left = `${Math.max(8, left)}px`;
    tip.style.top = `${above > 8 ? above : event.clientY + 18}px`;
  };

  document.addEventListener("pointermove", show, { passive: true });
  document.addEventListener("pointerdown", show, { passive: true });
  document.addEventListener(
    "scroll",
    () => {
      tip.hidden = true;
    },
    { passive: true },
  );
})();

// Second part: opens folded sections for links, for printing and on request. Only recent browsers do the first two themselves.
(() => {
  const reveal = (hash) => {
    const target = document.getElementById(hash.slice(1));
    for (let part = target?.closest("details"); part; part = part.parentElement.closest("details")) part.open = true;
    return target;
  };
  const follow = () => reveal(location.hash)?.scrollIntoView();
  window.addEventListener("hashchange", follow);
  document.addEventListener("click", (event) =>
    reveal(/** @type {any} */ (event.target).closest?.('a[href^="#"]')?.hash ?? ""),
  );
  if (location.hash) window.addEventListener("load", follow);

  let closed = [];
  window.addEventListener("beforeprint", () => {
    closed.push(...document.querySelectorAll("details:not([open])"));
    for (const part of closed) part.open = true;
  });
  window.addEventListener("afterprint", () => {
    for (const part of closed) part.open = false;
    closed = [];
  });

  const folds = /** @type {HTMLDetailsElement[]} */ ([...document.querySelectorAll(".fold")]);
  if (!folds.length) return;
  const button = document.createElement("button");
  const allOpen = () => folds.every((fold) => fold.open);
  const name = () => {
    button.textContent = allOpen() ? "Close all sections" : "Open all sections";
  };
  button.className = "open-all";
  button.addEventListener("click", () => {
    const open = !allOpen();
    for (const fold of folds) fold.open = open;
    folds[0].scrollIntoView();
  });
  document.addEventListener("toggle", name, true);
  name();
  folds.at(-1).after(button);
})();

// Third part: replaces the static time series by interactive ones (uPlot), whose time axes are zoomed together.
(() => {
  const series = document.getElementById("series");
  if (!series) return; // a sweep's page has none
  const data = JSON.parse(series.textContent);
  const places = /** @type {HTMLElement[]} */ ([...document.querySelectorAll(".live")]).filter(
    (place) => data.charts[place.dataset.chart],
  );
  const { uPlot } = /** @type {any} */ (window);
  if (!places.length || uPlot === undefined) return;

  const dark = window.matchMedia("(prefers-color-scheme: dark)");
  const times = Array.from(
    { length: data.buckets + 1 },
    (_, at) => data.civil_start_s + at * data.bucket_s * data.scale,
  );
  const whole = [times[0], times[0] + data.buckets * data.bucket_s * data.scale];
  const civil = (at_s) => data.civil_start_s + at_s * data.scale;
  // The axis has the offset of the run's start. After clocks were changed, times are shown by the new one.
  const dateOf = (seconds) => {
    const bucket = Math.min(data.buckets, Math.floor((seconds - times[0]) / (data.bucket_s * data.scale)));
    return new Date((seconds + (data.clock_shifts_s[bucket] ?? 0)) * 1000);
  };
  const linked = uPlot.sync("time");
  let drawn = [];
  let following = false;

  const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
  const shades = () => ({ ink: colour("ink"), neutral: colour("neutral-1") });

  const bands = (chart) => {
    const { ctx, bbox } = chart;
    ctx.save();
    ctx.fillStyle = colour("fault");
    ctx.textAlign = "left";
    ctx.textBaseline = "alphabetic";
    ctx.font = `${12 * devicePixelRatio}px system-ui, sans-serif`;
    let labelled = -Infinity;
    for (const fault of data.faults) {
      const from = Math.max(bbox.left, chart.valToPos(civil(fault.from), "x", true));
      const to = fault.to === null ? bbox.left + bbox.width : chart.valToPos(civil(fault.to), "x", true);
      if (to < bbox.left || from > bbox.left + bbox.width) continue;
      ctx.globalAlpha = 0.13;
      ctx.fillRect(from, bbox.top, Math.max(2, Math.min(to, bbox.left + bbox.width) - from), bbox.height);
      ctx.globalAlpha = 1;
      if (from < labelled) continue;
      ctx.fillText(fault.name, from + 2, bbox.top + 12 * devicePixelRatio);
      labelled = from + 26 * devicePixelRatio;
    }
    ctx.restore();
  };

  const follow = (chart) => {
    if (following) return;
    following = true;
    const { min, max } = chart.scales.x;
    for (const other of drawn) if (other !== chart) other.setScale("x", { min, max });
    following = false;
  };

  const elapsed = (seconds) => {
    const parts = { h: Math.floor(seconds / 3600), min: Math.floor(seconds / 60) % 60, s: +(seconds % 60).toFixed(3) };
    const words = Object.entries(parts).flatMap(([unit, number]) => (number ? [number, unit] : []));
    return words.join(" ") || "0 s";
  };
  const timeOfDay = (seconds, withSeconds) =>
    dateOf(seconds)
      .toISOString()
      .slice(11, withSeconds ? 19 : 16);
  const clock = data.has_times_of_day ? timeOfDay : elapsed;
  const day = (seconds) =>
    dateOf(seconds).toLocaleDateString("en", { weekday: "short", day: "numeric", timeZone: "UTC" });
  const axisWords = (_, splits, __, ___, step) =>
    splits.map((split) => (split % 86400 || !data.has_times_of_day ? clock(split, step < 60) : day(split)));
  const stacked = (columns) =>
    columns.map((_, at) =>
      times.map((__, bucket) => columns.slice(0, at + 1).reduce((sum, column) => sum + column[bucket], 0)),
    );

  // In a closed section there is no width yet.
  const widthOf = (place) => place.parentElement.clientWidth || document.querySelector("header").clientWidth;

  const draw = (place) => {
    const { unit, series } = data.charts[place.dataset.chart];
    const style = place.dataset.style;
    const fixed = shades();
    const raw = series.map(({ values }) => [...values, style === "dots" ? null : values.at(-1)]); // the last column has an end
    const axis = {
      stroke: colour("soft"),
      grid: { stroke: colour("grid"), width: 1 },
      ticks: { stroke: colour("grid"), width: 1 },
      font: "12px system-ui, sans-serif",
    };
    const order = style === "stacked" ? series.map((_, at) => series.length - 1 - at) : series.map((_, at) => at);
    const columns = style === "stacked" ? stacked(raw) : raw;
    const options = {
      width: widthOf(place),
      height: style === "stacked" ? 240 : 160,
      tzDate: (seconds) => uPlot.tzDate(dateOf(seconds), "Etc/UTC"),
      cursor: { sync: { key: linked.key }, drag: { x: true, y: false } },
      scales: {
        x: { time: true, range: (_, min, max) => (min === null ? whole : [min, max]) },
        y: { range: (_, __, max) => [0, (max || 1) * 1.05] },
      },
      axes: [
        { ...axis, values: axisWords, space: 80 },
        { ...axis, size: 66, label: unit, labelSize: 18, labelFont: "12px system-ui, sans-serif" },
      ],
      series: [
        { label: "time", value: (_, seconds) => (seconds === null ? "" : clock(seconds, true)) },
        ...order.map((at) => ({
          label: series[at].name,
          stroke: fixed[series[at].ink] || colour(series[at].ink),
          fill: style === "stacked" ? fixed[series[at].ink] || colour(series[at].ink) : undefined,
          width: style === "stacked" ? 0 : 1.5,
          paths: style === "dots" ? () => null : uPlot.paths.stepped({ align: 1 }),
          points: { show: style === "dots", size: 5 },
          value: (_, __, ___, bucket) =>
            bucket === null || bucket === undefined || raw[at][bucket] === null
              ? ""
              : String(Math.round(raw[at][bucket] * 1000) / 1000),
        })),
      ],
      hooks: {
        draw: [bands],
        setScale: [
          (chart, key) => {
            if (key === "x") follow(chart);
          },
        ],
      },
    };
    return new uPlot(options, [times, ...order.map((at) => columns[at])], place);
  };

  const drawAll = () => {
    for (const chart of drawn) chart.destroy();
    drawn = places.map((place) => {
      place.parentElement.classList.add("drawn");
      place.setAttribute("role", "img");
      place.setAttribute("aria-label", place.parentElement.querySelector(".static svg").getAttribute("aria-label"));
      return draw(place);
    });
    Object.assign(window, { timeSeries: drawn });
  };

  const isLastOfRow = (place) => !places.some((other) => other === place.nextElementSibling);
  for (const place of places.filter(isLastOfRow)) {
    const hint = document.createElement("p");
    hint.className = "hint";
    hint.textContent = "Drag to zoom, double-click to reset. Click a name to hide its series.";
    place.after(hint);
  }
  drawAll();
  dark.addEventListener("change", drawAll);
  const fit = () => {
    for (const chart of drawn) {
      const width = widthOf(chart.root.parentElement);
      if (width !== chart.width) chart.setSize({ width, height: chart.height });
    }
  };
  window.addEventListener("resize", fit);
  document.addEventListener("toggle", fit, true);
})();
