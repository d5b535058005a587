// The lines and prices that the customer has agreed to pay, which may be older than the cart's.

/**
 * A snapshot of the cart from when the order review was opened or its changes were last accepted.
 * Changes made in this tab count as agreed. Other changes are differences until the customer
 * accepts them.
 */
export class Agreement {
  #lines = null; // Maps an item id to { item, name, quantity, price }.
  #shipping = null; // The agreed shipping cost.
  #changing = new Set(); // The ids of items that this tab is changing.

  get open() {
    return this.#lines !== null;
  }

  /** Take the first snapshot of `lines`, each at the price that the customer last accepted. */
  begin(lines, shipping) {
    this.accept(
      lines.map((line) => ({ ...line, price: line.previousPrice ?? line.price })),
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

  /** Update the snapshot with this tab's own quantity changes and the resulting shipping cost. */
  trackOwnChanges(lines, shipping) {
    if (!this.open) return;
    for (const item of this.#changing) {
      if (lines.some((line) => line.item === item)) continue;
      this.#changing.delete(item); // This tab removed the line.
      this.#shipping = shipping;
    }
    for (const { item, name, quantity, price, busy } of lines) {
      // Update once more when a change ends, so that a failed change does not look like an external
      // one.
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

  /**
   * Compare `lines` with the snapshot. Returns `{ item, name, before, now }` for each difference,
   * with null for a missing side.
   */
  differences(lines, shipping) {
    const unmatched = new Map(this.#lines);
    const differences = [];
    for (const line of lines) {
      const before = unmatched.get(line.item) ?? null;
      unmatched.delete(line.item);
      if (line.quantity === 0) continue;
      if (before?.price === line.price && before.quantity === line.quantity) continue;
      differences.push({ item: line.item, name: line.name, before, now: line });
    }
    for (const before of unmatched.values())
      differences.push({ item: before.item, name: before.name, before, now: null });
    if (shipping !== this.#shipping) {
      const [before, now] = [this.#shipping, shipping].map((price) => ({
        quantity: 1,
        price: price ?? 0,
      }));
      differences.push({ item: "", name: "Shipping", before, now });
    }
    return differences;
  }

  get lines() {
    return [...this.#lines.values()];
  }

  get total() {
    return totalOf(this.lines, this.#shipping);
  }
}

/** Return the sum of the lines whose prices are known, plus shipping. */
export function totalOf(lines, shipping) {
  return lines.reduce((sum, line) => sum + (line.price ?? 0) * line.quantity, shipping ?? 0);
}
