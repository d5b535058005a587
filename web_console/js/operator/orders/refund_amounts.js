// Calculates a refund before it is made, in the same way as cartnet/shop/refunds/amounts.py.

/** The parts of an order that earlier refunds have left. All amounts include tax. */
export class Refundable {
  constructor(/** @type {Api.Order} */ { lines, total, refunds = [] }) {
    const refundedLines = refunds.flatMap((refund) => refund.lines);
    /** The order's lines, each with the amount `paid` for it and the units `left`. */
    this.lines = lines.map((line) => ({
      ...line,
      paid: line.total ?? line.price * line.quantity,
      left:
        line.quantity -
        sum(
          refundedLines.filter(({ item }) => item === line.item),
          "quantity",
        ),
    }));
    this.shipping = total - sum(this.lines, "paid") - sum(refunds, "shipping");
    this.amount = total - sum(refunds, "amount");
    /** The money that a cancellation refunds: all of `amount` except the return fees. */
    this.remainder = Math.max(0, this.amount - sum(refunds, "fee"));
  }

  /** The units that are left, each as `{ item, quantity }`. */
  get units() {
    return this.lines
      .map(({ item, left }) => ({ item, quantity: left }))
      .filter(({ quantity }) => quantity > 0);
  }

  /**
   * Return the amount of a refund, which is capped at `remainder`.
   *
   * @param counts the number of units to refund, for each of `lines`
   * @param withShipping whether to refund the shipping cost that is left
   */
  amountFor(counts, withShipping) {
    let amount = withShipping ? this.shipping : 0;
    this.lines.forEach(({ paid, quantity, left }, index) => {
      const before = quantity - left;
      amount += share(paid, before + counts[index], quantity) - share(paid, before, quantity);
    });
    return Math.min(amount, this.remainder);
  }
}

/** Return the part of a refund that is for neither units nor shipping. */
export function extraAmountOf(/** @type {Api.Refund} */ { amount, lines, shipping, fee = 0 }) {
  return Math.max(0, amount + fee - shipping - sum(lines, "amount"));
}

/** Return the share of `count` units in `whole`, with halves rounded up. BigInt keeps it exact. */
function share(amount, count, whole) {
  return Number((2n * BigInt(amount) * BigInt(count) + BigInt(whole)) / (2n * BigInt(whole)));
}

function sum(objects, field) {
  return objects.reduce((total, each) => total + (each[field] ?? 0), 0);
}
