// What the person has agreed to pay: what was on the screen, not newer prices.

/**
 * The lines of a review as they were when it was opened, or last accepted. What this page
 * itself changes is agreed; what changes from elsewhere is a difference until accepted.
 */
export class Agreement {
  #lines = null; // by item: { item, name, quantity, price }
  #shipping = null; // what it costs to send them
  #changing = new Set(); // items that this page is changing

  get open() {
    return this.#lines !== null;
  }

  /** Agree on `lines` as they are shown, each at the price last accepted for it. */
  begin(lines, shipping) {
    this.accept(
      lines.map((line) => ({ ...line, price: line.was ?? line.price })),
      shipping,
    );
  }

  accept(lines, shipping) {
    this.#shipping = shipping;
    this.#lines = new Map(
      lines.map(({ item, name, quantity, price }) => [item, { item, name, quantity, price }]),
    );
    this.#changing = new Set(lines.filter((line) => line.busy).map((line) => line.item));
  }

  end() {
    this.#lines = null;
  }

  /** Take over the quantities that this page is just changing, and what comes of them. */
  follow(lines, shipping) {
    if (!this.open) return;
    for (const item of this.#changing) {
      if (lines.some((line) => line.item === item)) continue;
      this.#changing.delete(item); // This page has removed it.
      this.#shipping = shipping;
    }
    for (const { item, name, quantity, price, busy } of lines) {
      // Once more at its end: a change that has failed is none from elsewhere.
      if (!busy && !this.#changing.delete(item)) continue;
      if (busy) this.#changing.add(item);
      this.#shipping = shipping;
      if (quantity === 0) this.#lines.delete(item);
      else
        this.#lines.set(item, {
          item,
          name,
          quantity,
          price: this.#lines.get(item)?.price ?? price,
        });
    }
  }

  /** What differs in `lines`: each `{ item, name, before, now }`, null where not there. */
  differences(lines, shipping) {
    const left = new Map(this.#lines);
    const found = [];
    for (const line of lines) {
      const before = left.get(line.item) ?? null;
      left.delete(line.item);
      if (line.quantity === 0) continue;
      if (before?.price === line.price && before.quantity === line.quantity) continue;
      found.push({ item: line.item, name: line.name, before, now: line });
    }
    for (const before of left.values())
      found.push({ item: before.item, name: before.name, before, now: null });
    if (shipping !== this.#shipping) {
      const [before, now] = [this.#shipping, shipping].map((price) => ({
        quantity: 1,
        price: price ?? 0,
      }));
      found.push({ item: "", name: "Shipping", before, now });
    }
    return found;
  }

  get lines() {
    return [...this.#lines.values()];
  }

  get total() {
    return totalOf(this.lines, this.#shipping);
  }
}

/** What lines cost, as far as their prices are known, with what it costs to send them. */
export function totalOf(lines, shipping) {
  return lines.reduce((sum, line) => sum + (line.price ?? 0) * line.quantity, shipping ?? 0);
}
