// The ways to change several prices at once.

import { PRICE_MAX } from "../../../generated/constants.js";
import { decimals, formatAmount } from "../../lib/format.js";
import { parseAmount, parsePercent } from "../../lib/input.js";

const MILLION = 1_000_000n;

const AMOUNT = {
  label: "Amount",
  parse: (text) => parseAmount(text, decimals),
  expected: () => `an amount such as ${formatAmount(1250)}`,
};

/** A percentage has at most four decimals, so its value is a whole number of millionths. */
const PERCENTAGE = {
  label: "Percentage",
  parse: (text) => {
    const percent = parsePercent(text);
    return percent && Math.round(percent * 10_000);
  },
  expected: () => "a percentage such as 10. Below 1, type the % too, as in 0.5 %",
};

/** Each method's name, the kind of its value, and the new price for a price and that value. */
export const METHODS = {
  set: ["Set to an amount", AMOUNT, (_, amount) => amount],
  raise_percent: ["Raise by a percentage", PERCENTAGE, (price, part) => scale(price, part)],
  lower_percent: ["Lower by a percentage", PERCENTAGE, (price, part) => scale(price, -part)],
  raise: ["Raise by an amount", AMOUNT, (price, amount) => price + amount],
  lower: ["Lower by an amount", AMOUNT, (price, amount) => price - amount],
};

/** Change a price by some millionths of it, and round half up to the currency's smallest unit. */
function scale(price, millionths) {
  const scaled = price * (MILLION + millionths);
  return scaled < 0n ? -1n : (scaled + MILLION / 2n) / MILLION;
}

/** Return a price after a change, or null if it would be negative or too high. */
export function newPrice(price, method, value) {
  const [, , calculate] = METHODS[method];
  const result = calculate(BigInt(price), BigInt(value));
  return result >= 0n && result <= PRICE_MAX ? Number(result) : null;
}
