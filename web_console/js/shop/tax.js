// How much of a total is tax, as the shop will put it on the receipt.

/**
 * The tax that prices include: each `{ rate, amount }`, the rate in per cent.
 *
 * @param lines `{ item, quantity, price }` each
 * @param shipping what it costs to send them, or null
 * @param items what is known of them, by id: some have a rate of their own
 * @param usual the shop's rate as text, or null
 */
export function taxesOf(lines, shipping, items, usual) {
  const sums = new Map(usual === null ? [] : [[Number(usual), BigInt(shipping ?? 0)]]);
  for (const { item, quantity, price } of lines) {
    const own = items.get(item)?.tax ?? usual;
    if (own === null || price === null) continue;
    const rate = Number(own);
    sums.set(rate, (sums.get(rate) ?? 0n) + BigInt(quantity) * BigInt(price));
  }
  return Array.from(sums, ([rate, total]) => ({ rate, amount: shareOf(total, rate) })).filter(
    ({ amount }) => amount > 0,
  );
}

// To the nearest cent, as the shop reckons; exact for every total.
function shareOf(total, rate) {
  const hundredths = BigInt(Math.round(100 * rate));
  const whole = 10_000n + hundredths;
  return Number((total * hundredths + whole / 2n) / whole);
}
