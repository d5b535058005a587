// The page that edits a product with all its variants, or adds a new one.

import { ITEM_IDS_MAX } from "../../../generated/constants.js";
import { ApiError, newIdempotencyKey } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { toast } from "../../lib/toast.js";
import { itemUrl, listCategories } from "../items/item_api.js";
import { titleOf, variantName } from "../items/item_values.js";
import { PreorderCard } from "../preorders/preorder_card.js";
import { changedMeanwhile } from "../widgets/conditional_write.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { Poller } from "../widgets/poller.js";
import { Submission } from "../widgets/requests.js";
import { confirmMoves } from "./group_moves.js";
import { changeItems } from "./item_changes.js";
import { LiveItems } from "./live_items.js";
import { loadProduct } from "./product_api.js";
import { ProductForm } from "./product_form.js";
import { REMOVAL_WARNING } from "./selection_dialogs.js";

const INCOMPLETE = "The shop is still updating its list of variants, so some may be missing here.";
const REMOVED = "This product has been removed.";

/** The view with the product form. It loads the product, keeps it up to date, and saves it. */
export class ProductPage {
  title = "Product";
  #isComplete = true; // Whether the form is known to have all variants.
  #isGone = false; // Whether somebody else has removed the product.
  #revision = 0; // The catalogue's revision that includes our last save.
  #unconfirmed = null; // The edit, and its key, that may or may not have been saved.
  #submission = new Submission();

  /**
   * @param id the id of one of the product's items, or null to add a product
   * @param copy the id of an item of the product that the new one duplicates
   */
  constructor(socket, { id = null, copy = null, shop, account, retitle }) {
    Object.assign(this, { id, copy, account, retitle });
    if (id === null) this.title = "Add product";
    this.backLink = h("a", { class: "back-link", href: "#items" }, icon("back"), "Products");
    this.product = new ProductForm(shop, account);
    this.preorders = new PreorderCard(shop, account, () => {
      this.product.awaited = this.preorders.awaited;
      this.draw();
    });
    this.preorders.hasUnsavedEdits = () => this.unsaved;
    this.live = new LiveItems(socket, () => this.draw());
    this.loader = new Poller(
      () => this.#fetch(),
      (product) => this.#show(product),
      (error) => this.#showLoadProblem(error),
    );
    this.problem = h("div", { role: "alert" });
    this.save = h("button", { type: "submit", class: "button primary" }, this.#saveLabel);
    const cancel = { class: "button", href: "#items", onclick: () => this.product.markSaved() };
    const onsubmit = (event) => {
      event.preventDefault();
      this.#run(() => this.#save());
    };
    this.form = h(
      "form",
      { novalidate: true, hidden: true, "aria-label": "Product", onsubmit },
      this.product.element,
      h("div", { class: "dock" }, this.problem, this.save, id === null && h("a", cancel, "Cancel")),
    );
    this.shopLink = h("a", { class: "button", target: "_blank", rel: "noopener" }, "View in shop");
    this.copyLink = h("a", { class: "button" }, "Duplicate");
    const remove = button("Remove product …", () => this.#run(() => this.#remove()), "away");
    this.actions = h(
      "div",
      { class: "row-s", hidden: true },
      this.shopLink,
      new MoreMenu([this.copyLink, remove]).element,
    );
    this.loading = h("div", { class: "muted", role: "status" }, "Loading product …");
    this.notice = h("div", { role: "status", hidden: true });
    this.element = h(
      "div",
      { class: "stack" },
      this.loading,
      this.notice,
      this.preorders.element,
      this.form,
    );
  }

  get #saveLabel() {
    if (this.#unconfirmed) return "Check again";
    return this.id === null ? "Add product" : "Save";
  }

  get unsaved() {
    return !this.form.hidden && this.product.touched;
  }

  #onPaste = (event) => {
    const fields = [this.product.card.tools.pictures, this.product.shared.pictures];
    fields.find(({ element }) => element.offsetParent)?.zone.onPaste(event);
  };

  opened() {
    document.addEventListener("paste", this.#onPaste);
    listCategories().then(
      (categories) =>
        this.product.shared.categories.offer(categories.map(({ path }) => [path, path])),
      () => {}, // The form works without suggestions.
    );
    this.#watch();
    if (this.id !== null) this.preorders.load();
    if (!this.form.hidden && this.#isComplete) return;
    if (this.id !== null || this.copy) return this.loader.start();
    this.product.addVariant();
    this.#showNew();
  }

  #showNew() {
    this.product.draw();
    this.loading.hidden = true;
    this.form.hidden = false;
    this.product.shared.title.input.focus();
  }

  stop() {
    document.removeEventListener("paste", this.#onPaste);
    this.live.stop();
    this.preorders.poller.stop();
    this.loader.stop();
  }

  // --- Loading -----------------------------------------------------------------------------------

  get #storedIds() {
    return this.product.stored.map(({ id }) => id);
  }

  #watch() {
    if (this.element.isConnected) this.live.watch(this.#storedIds);
  }

  #fetch() {
    const ids = this.#storedIds;
    return loadProduct(ids.includes(this.id) ? this.id : (ids[0] ?? this.id ?? this.copy), ids);
  }

  #show({ items, isComplete, isTooLarge }) {
    if (isComplete) this.loader.stop();
    this.#isComplete = isComplete;
    this.#showNotice(
      isTooLarge
        ? warningNotice(
            `This product has more than ${ITEM_IDS_MAX} variants.`,
            "The form changes only the one that you opened. Use an import to change them all.",
          )
        : !isComplete && warningNotice(INCOMPLETE, "They will appear in a moment."),
    );
    if (this.copy && this.form.hidden) {
      if (!isComplete) return;
      this.product.showCopy(items);
      return this.#showNew();
    }
    this.product.show(items);
    this.loading.hidden = true;
    this.form.hidden = this.actions.hidden = false;
    this.#watch();
    this.#drawHeader();
  }

  #showLoadProblem(error) {
    const isMissing = error.code === "not_found";
    if (isMissing) this.loader.stop();
    setChildren(
      this.loading,
      isMissing ? "Product not found." : errorNotice(error, { read: true }),
    );
  }

  #showNotice(notice) {
    this.notice.hidden = !notice;
    if (this.notice.textContent !== notice?.textContent) setChildren(this.notice, notice);
  }

  /** Take over the changes that sales and other staff make to the variants. */
  draw() {
    if (this.form.hidden) return;
    const { stored } = this.product;
    // While we save, the watch also reports our own changes, which the form does not have yet.
    const isCurrent =
      !this.#submission.isBusy && !this.#unconfirmed && this.live.revision >= this.#revision;
    if (!isCurrent || stored.length === 0 || this.#isGone) return this.product.draw();
    const existing = stored.flatMap(({ item }) => {
      const live = this.live.get(item.id);
      if (!live) return live === null ? [] : item;
      // The watch lacks these texts and the item's own sale, which a new price may have ended.
      const { description, description_markdown, seo_title, seo_description } = item;
      const texts = { description, description_markdown, seo_title, seo_description };
      const isRepriced = live.price !== item.price || live.regular_price !== item.regular_price;
      if (isRepriced && item.scheduled_sale) this.loader.start();
      return { ...live, ...texts, scheduled_sale: item.scheduled_sale };
    });
    const opened = existing.find(({ id }) => id === this.id) ?? existing[0];
    if (!opened) return this.#showGone();
    const items = opened.group ? existing.filter(({ group }) => group === opened.group) : [opened];
    for (const { id, touched, item } of stored)
      if (touched && !items.some((each) => each.id === id))
        toast(`“${variantName(item)}” was removed from this product while you were editing it.`);
    this.product.show(items);
    this.#drawHeader();
  }

  #drawHeader() {
    const items = this.product.stored.map(({ item }) => item);
    this.preorders.showProduct(items);
    const visible = items.find(({ hidden }) => !hidden);
    this.copyLink.href = `#add-item?copy=${encodeURIComponent(items[0].id)}`;
    this.shopLink.hidden = !visible;
    if (visible) this.shopLink.href = `/items/${encodeURIComponent(visible.id)}`;
    if (this.title === titleOf(items[0])) return;
    this.title = titleOf(items[0]);
    this.retitle();
  }

  #showGone() {
    this.#isGone = this.actions.hidden = true;
    const addAgain = () => {
      for (const variant of this.product.stored) variant.addAgain();
      this.#isGone = false;
      this.#showNotice(null);
      this.live.stop();
      this.product.draw();
      this.save.focus();
      this.form.requestSubmit();
    };
    this.#showNotice(
      warningNotice(
        REMOVED,
        "You can add it again with the values in this form.",
        button("Add it again", addAgain),
      ),
    );
  }

  // --- Saving ------------------------------------------------------------------------------------

  /** Run one action at a time, and show its error. */
  async #run(action) {
    if (this.#submission.isBusy) return;
    this.problem.replaceChildren();
    const showError = (error) => {
      this.product.element.disabled = this.#unconfirmed !== null;
      if (!this.product.showSkuError(error)) setChildren(this.problem, errorNotice(error));
    };
    await this.#submission.run(this.save, action, showError).finally(() => {
      this.product.element.disabled = this.#unconfirmed !== null;
      setText(this.save, this.#saveLabel);
      this.draw();
    });
  }

  /** Load the product again, so that an edit also reaches the variants that others have added. */
  async #refresh({ needsAll }) {
    if (this.#isGone) throw new ApiError("not_found", REMOVED);
    if (this.product.stored.length === 0) return;
    this.#show(await this.#fetch());
    if (this.#isComplete || !needsAll) return;
    this.loader.start();
    throw new ApiError("unavailable", `${INCOMPLETE} Nothing was changed. Try again in a moment.`);
  }

  async #save() {
    const { product } = this;
    if (!this.#unconfirmed) await this.#refresh({ needsAll: product.affectsAll });
    const edit = this.#unconfirmed?.edit ?? (await product.read());
    if (!edit) return;
    const withCodes = this.account.hasPermission("settings");
    if (!this.#unconfirmed && !(await confirmMoves(edit.moves, withCodes))) return;
    if (edit.changes.length + edit.remove.length > 0 && !(await this.#send(edit))) return;
    const ids = product.kept.map(({ id }) => id);
    const staying = product.kept.filter(({ isLeaving }) => !isLeaving).map(({ id }) => id);
    const id = staying.includes(this.id) ? this.id : (staying[0] ?? ids[0]);
    // If this fails, the edit is saved all the same, and the loader tries again.
    const saved = id === this.id && (await loadProduct(id, ids).catch(() => null));
    const { text: title } = product.shared.title;
    const isSoldOut = product.kept.every(
      ({ stock }) => !stock.element.hidden && stock.text === "0",
    );
    const added = isSoldOut
      ? `“${title}” was added, but is sold out until you enter its stock.`
      : `“${title}” was added.`;
    product.markSaved();
    if (this.id !== null) toast("Saved.");
    else toast(added, ["Add another", () => location.assign("#add-item")]);
    if (!this.element.isConnected) return;
    if (id !== this.id) return location.replace(itemUrl(id));
    this.preorders.reportNewDates(edit.changes);
    if (saved) this.#show(saved);
    this.form.hidden = !saved;
    this.loading.hidden = Boolean(saved);
    if (!saved?.isComplete) this.loader.start();
  }

  /**
   * Send an edit. While its outcome is unknown, the form is locked and can only repeat it, because
   * a different edit would change the stock a second time. Resolve to false if the form now shows
   * somebody else's changes instead.
   */
  async #send(edit) {
    const key = this.#unconfirmed?.key ?? newIdempotencyKey();
    try {
      this.#revision = await changeItems(edit, key);
      this.#unconfirmed = null;
      return true;
    } catch (error) {
      const isUnknown = error.outcomeUnknown || (this.#unconfirmed && error.isTransient);
      this.#unconfirmed = isUnknown ? { edit, key } : null;
      const changed = changedMeanwhile(error);
      if (changed.length === 0) throw error;
      await this.#refresh({ needsAll: false });
      this.product.element.disabled = false;
      if (this.product.showConflicts(changed)) return false;
      throw error;
    }
  }

  async #remove() {
    await this.#refresh({ needsAll: true });
    const remove = this.#storedIds;
    const variants = remove.length > 1 ? ` with all its ${remove.length} variants` : "";
    const [{ item }] = this.product.stored;
    const confirmed = await confirmDialog({
      title: "Remove this product?",
      text: h(
        "p",
        { class: "muted wrap-anywhere" },
        `${variants ? this.title : variantName(item)} will be removed${variants}. ${REMOVAL_WARNING}`,
      ),
      confirmLabel: "Remove",
      danger: true,
    });
    if (!confirmed) return;
    await changeItems({ remove }, newIdempotencyKey());
    this.form.hidden = true;
    toast(`“${this.title}” was removed.`);
    location.replace("#items");
  }
}

function button(label, onclick, style = "") {
  return h("button", { type: "button", class: `button ${style}`, onclick }, label);
}
