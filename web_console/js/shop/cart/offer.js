// The offer: the lines and amounts that the checkout page shows, and that the customer orders.
//
// An offer has the fields of a quote, but its `lines` are the cart's display lines.

/** Return the sum of the lines whose prices are known, plus shipping. */
export function totalOf(lines, shipping) {
  return lines.reduce((sum, line) => sum + (line.price ?? 0) * line.quantity, shipping ?? 0);
}

/** Return the offer for a quote. The quote's prices and dates are newer than the cart's. */
export function offerFromQuote(cart, quote) {
  const quoted = new Map(quote.lines.map((line) => [line.item, line]));
  const lines = cart.displayLines().map((each) => {
    const { price = null, preorder_date } = quoted.get(each.item) ?? {};
    return { ...each, price, preorder_date };
  });
  return { ...quote, lines };
}

/** Return the offer that is shown until there is a current quote. It cannot be ordered. */
export function offerFromCart(cart) {
  const lines = cart.displayLines();
  const { shipping } = cart;
  return {
    lines,
    discount: 0,
    shipping,
    prices_include_tax: true,
    taxes: [],
    total: totalOf(lines, shipping),
    needs: null,
  };
}
