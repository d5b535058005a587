// Chart calculations: axis steps, SVG paths with gaps, and the value at a given time.

const STEPS = [1, 2, 2.5, 5, 10];
const TIME_STEPS = [
  5,
  10,
  15,
  30,
  60,
  120,
  180,
  300,
  ...[1, 2, 3, 6, 12, 24, 48, 96].map((hours) => hours * 3600),
];

/** Return the smallest round step such that `count` steps reach at least `max`. */
export function niceStep(max, count, integerAxis = false) {
  const raw = Math.max(max, integerAxis ? 1 : 1e-3) / count;
  const power = 10 ** Math.floor(Math.log10(raw));
  const step = STEPS.map((n) => n * power).find((n) => n >= raw - 1e-12);
  return integerAxis ? Math.max(1, Math.ceil(step)) : step;
}

/**
 * Return the seconds between labels, so that a time axis of `seconds` has at most `count` of them.
 */
export function timeStep(seconds, count) {
  const steps = TIME_STEPS.filter((n) => n < seconds);
  return steps.find((n) => seconds / n <= count) ?? steps.at(-1);
}

/** Return the index of the last point at or before `at`, or -1 if there is none. */
export function indexAt(points, at) {
  let low = 0;
  let high = points.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (points[middle].at <= at) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}

/** Return the value at time `at`, or null if there is no point in the `gap` seconds before it. */
export function valueAt(points, at, gap) {
  const index = indexAt(points, at);
  if (index < 0 || at - (points[index].until ?? points[index].at) > gap) return null;
  return points[index].value;
}

/**
 * Build an SVG path through the points between `from` and `to`, with gaps where data is missing.
 */
export function linePath(points, { from, to, x, y, gap, steps }) {
  const first = Math.max(0, indexAt(points, from));
  let path = "";
  let previousAt = null;
  for (let index = first; index < points.length; index += 1) {
    const point = points[index];
    if (point.at > to) break;
    const left = x(Math.max(point.at, from));
    if (point.value === null || point.value === undefined) {
      if (steps && previousAt !== null) path += `H${left}`;
      previousAt = null;
      continue;
    }
    const joined = previousAt !== null && point.at - previousAt <= gap;
    if (!joined) path += `M${left} ${y(point.value)}`;
    else if (steps) path += `H${left}V${y(point.value)}`;
    else path += `L${left} ${y(point.value)}`;
    previousAt = point.until ?? point.at;
  }
  if (steps && previousAt !== null) path += `H${x(to)}`;
  return path;
}

/** Return the largest value between two times, or 0. */
export function maxValue(points, from, to) {
  let maximum = 0;
  for (let index = Math.max(0, indexAt(points, from)); index < points.length; index += 1) {
    if (points[index].at > to) break;
    if (points[index].value > maximum) maximum = points[index].value;
  }
  return maximum;
}
