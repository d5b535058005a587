// The Discounts view: the sales, and the discount codes with their uses and state.

import { api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { formatInteger, formatMoney, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { Sales } from "../sales/sales.js";
import { describeSelection, selectionHint } from "../sales/selection_fields.js";
import { showReadErrorIn } from "../widgets/error_notice.js";
import { attempt, RequestSequence } from "../widgets/requests.js";
import { searchField, section, table } from "../widgets/sections.js";
import { editDiscount, removeDiscount } from "./discount_dialogs.js";

const REFRESH_MS = 10_000;
const SHOWN_MAX = 200;

/** The Discounts view. */
export class Discounts {
  title = "Discounts";

  constructor(shop, account) {
    this.parts = [
      account.hasPermission("catalogue") && new Sales(shop),
      account.hasPermission("settings") && new DiscountCodes(shop, account),
    ].filter(Boolean);
    this.element = h("div", { class: "stack" }, ...this.parts.map(({ element }) => element));
  }

  draw() {
    for (const part of this.parts) part.draw?.();
  }

  opened() {
    for (const part of this.parts) part.opened();
  }

  stop() {
    for (const part of this.parts) part.stop();
  }
}

class DiscountCodes {
  #discounts = null;
  #timer = 0;
  #loads = new RequestSequence();
  #signature = "";

  constructor(shop, account) {
    Object.assign(this, { shop, account });
    this.create = h(
      "button",
      { type: "button", class: "button", onclick: () => this.#edit(null) },
      "Create discount …",
    );
    // For staff who also see the sales, the page's main button is the one that creates a sale.
    this.create.classList.toggle("primary", !account.hasPermission("catalogue"));
    this.problem = h("div", { role: "alert" });
    this.search = searchField("Search codes", () => this.draw());
    this.tools = h("div", { class: "list-tools", hidden: true }, this.search);
    this.list = h("div", {}, h("p", { class: "card-pad muted" }, "Loading discounts …"));
    this.count = h("p", { class: "muted small", role: "status" });
    const body = h("div", { class: "list discounts" }, this.tools, this.list);
    const note =
      "A code gives a percentage or an amount off, or free shipping. It comes on top of a sale, " +
      "unless it leaves out reduced products.";
    const upload = h("a", { class: "button", href: "#upload-codes" }, "Upload codes");
    const card = section("codes", "Discount codes", note, body, [upload, this.create]);
    this.element = h("div", { class: "stack" }, this.problem, card, this.count);
  }

  opened() {
    this.stop();
    this.#load();
    this.#timer = setInterval(() => document.hidden || this.#load(), REFRESH_MS);
  }

  stop() {
    clearInterval(this.#timer);
  }

  async #load() {
    const isOutdated = this.#loads.start();
    await attempt(async () => {
      const [{ discounts }] = await Promise.all([api("GET", "/discounts"), this.shop.ready]);
      if (isOutdated()) return;
      this.#discounts = discounts;
      this.problem.replaceChildren();
      this.draw();
    }, showReadErrorIn(this.problem));
  }

  /** Redraw the table only if it has changed, so that it keeps the focus. */
  draw() {
    if (this.#discounts === null) return;
    const text = this.search.value.trim().toUpperCase();
    const matching = this.#discounts.filter(({ code }) => code.includes(text));
    const shown = matching.slice(0, SHOWN_MAX);
    const all = this.#discounts.length;
    const signature = JSON.stringify([all, shown, shown.map(stateOf), this.shop.info]);
    if (signature === this.#signature) return;
    this.#signature = signature;
    this.tools.hidden = all === 0;
    const part = shown.length < all ? `${shown.length} of ` : "";
    setText(this.count, all ? `${part}${plural(all, "code")}` : "");
    const focused = this.list.contains(document.activeElement) && document.activeElement.ariaLabel;
    setChildren(this.list, shown.length ? this.#table(shown) : emptyState(all));
    [...this.list.querySelectorAll("button")].find((each) => each.ariaLabel === focused)?.focus();
  }

  #table(discounts) {
    const button = (label, { code }, onclick) =>
      h(
        "button",
        { type: "button", class: "button small", "aria-label": `${label} ${code}`, onclick },
        `${label} …`,
      );
    return table(
      "Discounts",
      ["Code", "Discount", "State", "Used", "Valid", ""],
      discounts.map((discount) => {
        const { code, used, uses } = discount;
        const [tone, state] = stateOf(discount);
        return [
          h("bdi", { class: "mono wrap-anywhere" }, code),
          describeTerms(discount),
          h("span", { class: `badge ${tone}` }, state),
          uses === null ? formatInteger(used) : `${formatInteger(used)} of ${formatInteger(uses)}`,
          describePeriod(this.shop, discount),
          h(
            "div",
            { class: "row-s" },
            button("Edit", discount, () => this.#edit(discount)),
            button("Remove", discount, () => this.#remove(discount)),
          ),
        ];
      }),
    );
  }

  #edit(discount) {
    editDiscount(this, discount, this.#discounts ?? [], {
      done: ({ code }) => {
        toast(`${code} saved.`);
        this.#load();
      },
      reload: () => this.#load(),
    });
  }

  #remove({ code }) {
    removeDiscount(code, () => {
      toast(`${code} removed.`);
      this.create.focus();
      this.#load();
    });
  }
}

/** Describe the period by its first and last day, or with times if it has parts of days. */
export function describePeriod(shop, { starts_at: start, ends_at: end }) {
  const format = (time, lastSecond = time) =>
    shop.isMidnight(time) ? shop.formatDate(lastSecond) : shop.formatDateTime(time);
  if (end === null) return start === null ? "Always" : `From ${format(start)}`;
  const opening = start === null ? "Until" : `${format(start)} to`;
  return `${opening} ${format(end, end - 1)}`;
}

export function describeTerms(discount) {
  const { minimum } = discount;
  return [
    describeValue(discount),
    describeSelection(discount) !== describeSelection({}) && selectionHint(discount),
    minimum > 0 && h("div", { class: "hint" }, `Orders from ${formatMoney(minimum)}`),
    discount.once_per_customer && h("div", { class: "hint" }, "Once per customer"),
  ];
}

function describeValue({ percent, amount, shipping_methods: methods }) {
  if (methods) return `Free shipping (${methods.join(", ")})`;
  if (percent !== null) return `${Number(percent)} % off`;
  return amount === null ? "Free shipping" : `${formatMoney(amount)} off`;
}

/** Return a code's state as `[tone, label]`. */
function stateOf({ starts_at: start, ends_at: end, uses, used }) {
  const now = Date.now() / 1000;
  if (end !== null && now >= end) return ["", "Expired"];
  if (uses !== null && used >= uses) return ["", "Used up"];
  return start !== null && now < start ? ["accent", "Scheduled"] : ["ok", "Active"];
}

function emptyState(count) {
  const text = count > 0 ? "No codes match your search." : "No discount codes yet.";
  return h("p", { class: "card-pad muted" }, text);
}
