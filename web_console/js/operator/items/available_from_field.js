// @ts-check
// The field for the time from which customers can order an item.

import { setText } from "../../lib/dom.js";
import { ItemField } from "./item_fields.js";

/** A date and time in the shop's time zone. Its value is in Unix seconds, or 0 if it is empty. */
export class AvailableFromField extends ItemField {
  /** @param {import("../widgets/shop.js").Shop} shop */
  constructor(shop, prefix = "item") {
    const range = { min: "2000-01-01T00:00", max: "2999-12-31T23:59" };
    super("available_from", "Available from", { prefix, type: "datetime-local", ...range });
    this.shop = shop;
    shop.ready.then(() => {
      const zone = shop.info?.timezone ?? "your time";
      const hint = `For a drop: customers see the product, but can order only from this time (${zone}).`;
      setText(this.hint, hint);
    });
    // Half a time fires no input event, but must not be saved as no time.
    this.input.addEventListener("keyup", () => {
      this.touched ||= this.input.validity.badInput;
    });
  }

  /** @param {number} time */
  showValue(time) {
    super.showValue(time ? this.shop.formatLocalTime(time) : "");
  }

  read() {
    const { value, validity } = this.input;
    const time = value && validity.valid ? this.shop.parseLocalTime(value) : 0;
    let error = null;
    if (!validity.valid) error = "Enter a complete date and time, or none.";
    else if (time && time < Date.now() / 1000)
      error = "This time has passed. To sell at once, leave the field empty.";
    this.showError(error);
    return error ? null : time;
  }
}
