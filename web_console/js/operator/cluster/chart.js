// An SVG line chart with a crosshair for pointer and keyboard, and a table view of the same data.

import { h, setText, svg } from "../../lib/dom.js";
import { linePath, maxValue, niceStep, timeStep, valueAt } from "./scale.js";

const HEIGHT = 190;
const MARGIN = { top: 10, right: 12, bottom: 24, left: 52 };
const GAP_SECONDS = 3;
const DAY_SECONDS = 86400;
const TABLE_ROWS = 20;

const clock = new Intl.DateTimeFormat(undefined, {
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
  hourCycle: "h23",
});

/** Format a Unix timestamp in seconds as a local time. */
export function formatClockTime(seconds) {
  return clock.format(new Date(seconds * 1000));
}

const date = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short" });

/** Format a Unix timestamp in seconds as a local time, with the date unless it is today. */
export function formatDayAndTime(seconds) {
  const at = new Date(seconds * 1000);
  const today = new Date().toDateString() === at.toDateString();
  const time = formatClockTime(seconds);
  return today ? time : `${date.format(at)}, ${time}`;
}

/**
 * A line chart. Its options include:
 *
 * - `series()` returns up to six `{ key, label, slot }`. `slot` (0 to 5) selects the line's style.
 * - `points(key)` returns the points of one series.
 * - `format(value)` formats a value with its unit.
 * - `steps` draws a step line, for values that hold until they change.
 * - `integerAxis` limits the y-axis labels to integers.
 */
export class Chart {
  #options;
  #cursor = null;
  #lastDraw = null;
  #tableShown = false;
  #width = 0;

  constructor(options) {
    this.#options = options;
    const { title, name } = options;
    this.legend = h("ul", { class: "legend" });
    this.svg = svg("svg", { class: "plot-svg", "aria-hidden": "true" });
    this.tip = h("div", { class: "plot-tip", hidden: true, "aria-hidden": "true" });
    this.plot = h(
      "div",
      {
        class: "plot",
        hidden: true,
        tabindex: "0",
        role: "slider",
        "aria-label": `${title}: use the arrow keys to move through time`,
        "aria-orientation": "horizontal",
      },
      this.svg,
      this.tip,
    );
    this.empty = h("p", { class: "plot-empty muted" }, "No data yet.");
    this.body = h("tbody");
    this.head = h("tr");
    this.table = h(
      "div",
      {
        class: "chart-table",
        hidden: true,
        tabindex: "0",
        role: "region",
        "aria-label": `${title} as a table`,
      },
      h(
        "table",
        { class: "table" },
        h("caption", { class: "visually-hidden" }, title),
        h("thead", {}, this.head),
        this.body,
      ),
    );
    this.toggle = h(
      "button",
      {
        type: "button",
        class: "button small quiet",
        "aria-pressed": "false",
        "aria-label": `${title} as a table`,
      },
      "Table",
    );
    this.toggle.addEventListener("click", () => this.#showTable(!this.#tableShown));
    this.element = h(
      "section",
      { class: "card chart", "aria-labelledby": `${name}-title` },
      h(
        "header",
        { class: "chart-head" },
        h("h2", { id: `${name}-title`, class: "card-title" }, title),
        options.tools ?? null,
        this.toggle,
      ),
      this.legend,
      this.plot,
      this.empty,
      this.table,
    );
    this.#listen();
  }

  /** Draw the `seconds` before `now`, which is a timestamp from the server. */
  draw(now, seconds) {
    const series = this.#options.series();
    this.#lastDraw = { now, seconds, series, from: now - seconds };
    if (!this.element.isConnected) return;
    this.#width = this.plot.clientWidth;
    const hasData = series.some(
      ({ key }) =>
        this.#options
          .points(key)
          .some((point) => point.value !== null && point.at >= now - seconds - GAP_SECONDS) ||
        (this.#options.steps && this.#options.points(key).length > 0),
    );
    this.empty.hidden = hasData;
    this.plot.hidden = !hasData || this.#tableShown;
    this.table.hidden = !hasData || !this.#tableShown;
    this.#drawLegend();
    if (this.#tableShown) this.#drawTable();
    else if (hasData && this.#width > 0) this.#drawPlot();
  }

  #value(key, at) {
    const gap = this.#options.steps ? Infinity : GAP_SECONDS;
    return valueAt(this.#options.points(key), at, gap);
  }

  #formatValue(value) {
    return value === null || value === undefined ? "–" : this.#options.format(value);
  }

  #drawLegend() {
    const { series, now } = this.#lastDraw;
    while (this.legend.children.length > series.length) this.legend.lastChild.remove();
    series.forEach(({ key, label, slot }, index) => {
      let item = this.legend.children[index];
      if (!item) {
        item = h(
          "li",
          { class: "legend-item" },
          svg(
            "svg",
            { class: "swatch", viewBox: "0 0 22 8", "aria-hidden": "true" },
            svg("path", { d: "M1 4H21" }),
          ),
          h("span", { class: "legend-label" }),
          h("span", { class: "legend-value" }),
        );
        this.legend.append(item);
      }
      const [swatch, name, value] = item.children;
      swatch.firstChild.setAttribute("class", `line series-${slot}`);
      setText(name, label);
      setText(value, this.#formatValue(this.#value(key, now)));
    });
  }

  #drawPlot() {
    const { now, seconds, from, series } = this.#lastDraw;
    const { points, steps, integerAxis, axis } = this.#options;
    const width = this.#width;
    const maximum = Math.max(0, ...series.map(({ key }) => maxValue(points(key), from, now)));
    const step = niceStep(maximum * 1.05, 4, integerAxis);
    const top = step * Math.max(1, Math.ceil((maximum * 1.02) / step));
    const right = width - MARGIN.right;
    const bottom = HEIGHT - MARGIN.bottom;
    const x = (at) => round(MARGIN.left + ((at - from) / seconds) * (right - MARGIN.left));
    const y = (value) => round(bottom - (value / top) * (bottom - MARGIN.top));
    this.scale = { x, y, right, bottom };
    const grid = svg("g", { class: "grid" });
    for (let value = 0; value <= top + step / 2; value += step) {
      grid.append(
        svg("line", { x1: MARGIN.left, x2: right, y1: y(value), y2: y(value) }),
        svg(
          "text",
          {
            x: MARGIN.left - 8,
            y: y(value) + 4,
            "text-anchor": "end",
          },
          axis(value),
        ),
      );
    }
    const interval = timeStep(seconds, Math.max(2, Math.floor(width / 110)));
    const zone = new Date(now * 1000).getTimezoneOffset() * 60;
    for (
      let at = Math.ceil((from - zone) / interval) * interval + zone;
      at <= now;
      at += interval
    ) {
      if (x(at) < MARGIN.left + 24 || x(at) > right - 24) continue;
      const label =
        interval < DAY_SECONDS
          ? formatClockTime(at).slice(0, interval < 60 ? 8 : 5)
          : date.format((at + DAY_SECONDS / 2) * 1000);
      grid.append(
        svg("line", { class: "tick", x1: x(at), x2: x(at), y1: bottom, y2: bottom + 4 }),
        svg("text", { x: x(at), y: HEIGHT - 6, "text-anchor": "middle" }, label),
      );
    }
    const gap = steps ? Infinity : GAP_SECONDS;
    const lines = series.map(({ key, slot }) =>
      svg("path", {
        class: `line series-${slot}`,
        d: linePath(points(key), { from, to: now, x, y, gap, steps }),
      }),
    );
    this.cross = svg("g", { class: "cross" });
    this.svg.setAttribute("viewBox", `0 0 ${width} ${HEIGHT}`);
    this.svg.replaceChildren(grid, ...lines.reverse(), this.cross);
    this.#drawCursor();
  }

  #drawCursor() {
    if (!this.#lastDraw || !this.scale || !this.cross) return;
    const { now, from, series } = this.#lastDraw;
    if (this.#cursor !== null && this.#cursor < from) this.#cursor = from;
    const at = this.#cursor ?? now;
    const shown = series.map(({ key, label, slot }) => ({
      label,
      slot,
      value: this.#value(key, at),
    }));
    this.plot.setAttribute("aria-valuemin", Math.round(from));
    this.plot.setAttribute("aria-valuemax", Math.round(now));
    this.plot.setAttribute("aria-valuenow", Math.round(at));
    this.plot.setAttribute(
      "aria-valuetext",
      [
        formatDayAndTime(at),
        ...shown.map(({ label, value }) => `${label} ${this.#formatValue(value)}`),
      ].join(", "),
    );
    this.tip.hidden = this.#cursor === null;
    if (this.#cursor === null) {
      this.cross.replaceChildren();
      return;
    }
    const { x, y, bottom, right } = this.scale;
    const left = x(at);
    this.cross.replaceChildren(
      svg("line", { x1: left, x2: left, y1: MARGIN.top, y2: bottom }),
      ...shown
        .filter(({ value }) => value !== null && value !== undefined)
        .map(({ slot, value }) =>
          svg("circle", {
            class: `dot series-${slot}`,
            cx: left,
            cy: y(value),
            r: 3.5,
          }),
        ),
    );
    this.tip.replaceChildren(
      h("div", { class: "plot-tip-time" }, formatDayAndTime(at)),
      ...shown.map(({ label, slot, value }) =>
        h(
          "div",
          { class: "plot-tip-row" },
          svg(
            "svg",
            { class: "swatch", viewBox: "0 0 22 8" },
            svg("path", { class: `line series-${slot}`, d: "M1 4H21" }),
          ),
          h("span", {}, label),
          h("b", {}, this.#formatValue(value)),
        ),
      ),
    );
    const tipWidth = this.tip.offsetWidth + 12;
    const tipLeft = left + tipWidth > right ? left - tipWidth : left + 12;
    this.tip.style.transform = `translate(${Math.max(0, tipLeft)}px, ${MARGIN.top}px)`;
  }

  #drawTable() {
    const { now, seconds, series } = this.#lastDraw;
    const interval = seconds / TABLE_ROWS;
    const newest = Math.floor(now / interval) * interval;
    replaceCells(this.head, "th", ["Time", ...series.map(({ label }) => label)], "col");
    for (let row = 0; row < TABLE_ROWS; row += 1) {
      const at = newest - row * interval;
      const line = this.body.children[row] ?? this.body.appendChild(h("tr"));
      replaceCells(line, "td", [
        formatDayAndTime(at),
        ...series.map(({ key }) => this.#formatValue(this.#value(key, at))),
      ]);
    }
  }

  #showTable(shown) {
    this.#tableShown = shown;
    this.toggle.setAttribute("aria-pressed", String(shown));
    this.toggle.textContent = shown ? "Chart" : "Table";
    this.toggle.setAttribute(
      "aria-label",
      `${this.#options.title} as a ${shown ? "chart" : "table"}`,
    );
    if (this.#lastDraw) this.draw(this.#lastDraw.now, this.#lastDraw.seconds);
  }

  #listen() {
    this.plot.addEventListener("pointermove", (event) => {
      if (!this.#lastDraw) return;
      const { from, now, seconds } = this.#lastDraw;
      const box = this.plot.getBoundingClientRect();
      const span = this.#width - MARGIN.left - MARGIN.right;
      const fraction = (event.clientX - box.left - MARGIN.left) / span;
      this.#moveTo(Math.min(now, Math.max(from, from + fraction * seconds)));
    });
    this.plot.addEventListener("pointerleave", () => this.#hideCursor());
    this.plot.addEventListener("blur", () => this.#hideCursor());
    this.plot.addEventListener("keydown", (event) => {
      if (!this.#lastDraw) return;
      const { from, now, seconds } = this.#lastDraw;
      const at = this.#cursor ?? now;
      const smallStep = seconds / 60;
      const moves = {
        ArrowLeft: at - smallStep,
        ArrowDown: at - smallStep,
        ArrowRight: at + smallStep,
        ArrowUp: at + smallStep,
        PageDown: at - seconds / 6,
        PageUp: at + seconds / 6,
        Home: from,
        End: now,
      };
      if (event.key === "Escape") this.#hideCursor();
      else if (event.key in moves) {
        event.preventDefault();
        this.#moveTo(Math.min(now, Math.max(from, moves[event.key])));
      }
    });
    new ResizeObserver(() => {
      if (this.#lastDraw && this.plot.clientWidth !== this.#width) {
        this.draw(this.#lastDraw.now, this.#lastDraw.seconds);
      }
    }).observe(this.element);
  }

  #moveTo(at) {
    this.#cursor = at;
    this.#drawCursor();
  }

  #hideCursor() {
    this.#cursor = null;
    this.#drawCursor();
  }
}

/** Set a row's cells to `texts`, changing only those that differ. */
function replaceCells(row, tag, texts, scope) {
  while (row.children.length > texts.length) row.lastChild.remove();
  texts.forEach((text, index) => {
    const cell = row.children[index] ?? row.appendChild(h(tag, scope ? { scope } : {}));
    setText(cell, text);
  });
}

function round(pixels) {
  return Math.round(pixels * 10) / 10;
}
