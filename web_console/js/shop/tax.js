// Calculates the tax included in a total, in the same way as the server does for the receipt.

/**
 * Return the included tax as one `{ rate, amount }` per rate. Rates are percentages.
 *
 * @param lines the cart lines, each `{ item, quantity, price }`
 * @param shipping the shipping cost, or null
 * @param items the items by id; an item may have its own tax rate
 * @param defaultRate the shop's tax rate as a string, or null
 */
export function includedTaxes(lines, shipping, items, defaultRate) {
  const sums = new Map(defaultRate === null ? [] : [[Number(defaultRate), BigInt(shipping ?? 0)]]);
  for (const { item, quantity, price } of lines) {
    const itemRate = items.get(item)?.tax ?? defaultRate;
    if (itemRate === null || price === null) continue;
    const rate = Number(itemRate);
    sums.set(rate, (sums.get(rate) ?? 0n) + BigInt(quantity) * BigInt(price));
  }
  return Array.from(sums, ([rate, total]) => ({ rate, amount: includedTax(total, rate) })).filter(
    ({ amount }) => amount > 0,
  );
}

// Return the tax included in `total`, rounded to the nearest minor unit. BigInt keeps it exact.
function includedTax(total, rate) {
  const hundredths = BigInt(Math.round(100 * rate));
  const whole = 10_000n + hundredths;
  return Number((total * hundredths + whole / 2n) / whole);
}
