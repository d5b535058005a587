// The notice that offers the sample catalogue to a new shop, and later offers to remove it.

import { ApiError, api } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { errorNotice } from "../widgets/error_notice.js";

const PATH = "/catalogue/sample";
const TIMEOUT_MS = 120_000;

export class SampleCatalogue {
  #count = null; // The number of sample items in the shop, once it is known.
  #total = null; // The number of all items when the samples were last counted.
  #isNewShop = false;
  #isBusy = false;

  constructor() {
    this.title = h("h2", { class: "card-title" });
    this.text = h("p", { class: "muted small" });
    this.view = h("a", { class: "button", href: "/" }, "View shop");
    this.button = h("button", { type: "button", class: "button", onclick: () => this.#change() });
    this.problem = h("div", { role: "alert" });
    this.element = h(
      "section",
      { class: "card sample-catalogue", "aria-label": "Sample catalogue", hidden: true },
      h(
        "div",
        { class: "card-head" },
        h("div", { class: "grow" }, this.title, this.text),
        this.view,
        this.button,
      ),
      this.problem,
    );
  }

  /** Count the sample items again, if the shop's number of items has changed. */
  async update(model, summary) {
    this.#isNewShop = model.hasOnlyDemoItems(summary);
    this.#draw();
    if (summary.items === this.#total) return;
    this.#total = summary.items;
    try {
      const { items } = await api("GET", PATH);
      if (summary.items === this.#total) this.#count = items;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.isTransient) this.#total = null; // The next update tries again.
    }
    this.#draw();
  }

  #draw() {
    if (this.#isBusy || this.#count === null) return;
    const [title, text, label] = this.#count
      ? [
          "The sample catalogue is loaded",
          "Customers can see its products. Remove it before you open your shop.",
          "Remove samples …",
        ]
      : [
          "Try your shop with a sample catalogue",
          "It adds 16 products with pictures, and replaces any demo products.",
          "Load sample catalogue",
        ];
    setText(this.title, title);
    setText(this.text, text);
    setText(this.button, label);
    this.element.classList.toggle("loaded", this.#count > 0);
    this.view.hidden = !this.#count;
    this.element.hidden = !this.#count && !this.#isNewShop;
  }

  async #change() {
    const removes = this.#count > 0;
    if (this.#isBusy || (removes && !(await confirmRemoval(this.#count)))) return;
    this.#isBusy = true;
    this.button.ariaDisabled = "true";
    setText(this.button, removes ? "Removing …" : "Loading samples …");
    this.problem.replaceChildren();
    try {
      const status = await api(removes ? "DELETE" : "POST", PATH, { timeout: TIMEOUT_MS });
      this.#count = status.items;
      if (status.closed) toast("Sample catalogue removed. Your shop is closed until you open it.");
      else toast(removes ? "Sample catalogue removed." : "Sample catalogue loaded.");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(this.problem, errorNotice(error));
    } finally {
      this.#isBusy = false;
      this.button.ariaDisabled = null;
      this.#draw();
    }
    if (this.element.hidden) document.getElementById("title").focus();
  }
}

function confirmRemoval(count) {
  return confirmDialog({
    title: "Remove the sample catalogue?",
    text:
      `${plural(count, "item")} will be removed. Your own products stay, and so does any sample ` +
      "whose picture you have replaced. Any unedited sample of shipping, tax or payment goes too, " +
      "which can close the shop.",
    confirmLabel: "Remove",
    danger: true,
  });
}
