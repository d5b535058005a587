// The items that are selected in the product list, and the bulk actions on them.

import { ITEM_IDS_MAX } from "../../../generated/constants.js";
import { ApiError } from "../../lib/api.js";
import { h, setText } from "../../lib/dom.js";
import { formatInteger, formatMoney, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { listPromotions } from "../arranging/category_moves.js";
import { findAllItems, getItems, getRevision } from "../items/item_api.js";
import { variantName } from "../items/item_values.js";
import { regularPrice } from "../items/sale_api.js";
import { changedMeanwhile } from "../widgets/conditional_write.js";
import { showReadErrorIn, warningNotice } from "../widgets/error_notice.js";
import { CheckboxField, openFormDialog } from "../widgets/form_dialog.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { Submission } from "../widgets/requests.js";
import { changeItems } from "./item_changes.js";
import { listVariants } from "./product_api.js";
import {
  AffectedItems,
  availableFromDialog,
  hideDialog,
  leadDaysDialog,
  moveDialog,
  removeDialog,
  repriceDialog,
  shippingClassDialog,
  showDialog,
} from "./selection_dialogs.js";

const NAMED_EDITS_MAX = 10;

/** The selection. `element` is the action bar above the list. Every action is atomic. */
export class ProductSelection {
  #ids = new Set();
  #items = [];
  #query = null;
  #submission = new Submission();

  /**
   * @param changed called when the selection has changed
   * @param reload called when an action has changed the items
   */
  constructor(shop, account, changed, reload) {
    Object.assign(this, { account, changed, reload });
    this.all = h("input", {
      type: "checkbox",
      onchange: () => this.select(this.#items, this.all.checked),
    });
    this.count = h("span", {});
    const button = (label, createDialog, collect = () => this.#collectSelected()) => {
      const onclick = () => this.#start(element, createDialog, collect);
      const element = h("button", { type: "button", class: "button small", onclick }, label);
      return element;
    };
    this.hideButton = button("Hide …", hideDialog);
    this.showButton = button("Show …", showDialog);
    const remove = button("Remove …", removeDialog);
    remove.classList.add("away");
    const move = button("Move …", moveDialog, () => this.#collectForMove());
    const shipping = [
      button("Set shipping class …", shippingClassDialog),
      button("Set extra days …", leadDaysDialog),
    ];
    const drop = button("Set “Available from” …", (items) => availableFromDialog(items, shop));
    const rareActions = [this.hideButton, this.showButton, drop, move, ...shipping, remove];
    this.menu = new MoreMenu(rareActions, { label: "More for the selected items", small: true });
    this.tools = h(
      "div",
      { class: "row-s" },
      button("Reprice …", repriceDialog),
      this.menu.element,
    );
    this.repriceAll = button("Reprice all pages …", repriceDialog, () => this.#collectAll());
    this.progress = h("span", { class: "muted small" });
    this.problem = h("div", { role: "alert" });
    this.element = h(
      "div",
      { class: "orders-bar products-bar", hidden: true },
      h("label", { class: "check" }, this.all, this.count),
      this.tools,
      this.progress,
      this.repriceAll,
      this.problem,
    );
  }

  has({ id }) {
    return this.#ids.has(id);
  }

  select(items, selected) {
    for (const { id } of items) {
      if (selected) this.#ids.add(id);
      else this.#ids.delete(id);
    }
    this.changed();
  }

  /** Update the selection for the listed items. It never has an item that is not listed. */
  show(items) {
    this.#items = items;
    const selected = items.filter((item) => this.has(item));
    this.#ids = new Set(selected.map(({ id }) => id));
    this.all.checked = selected.length > 0 && selected.length === items.length;
    this.all.indeterminate = selected.length > 0 && selected.length < items.length;
    setText(
      this.count,
      selected.length ? `${selected.length} selected` : "Select all on this page",
    );
    this.element.hidden = items.length === 0;
    this.tools.hidden = selected.length === 0;
    const isInMenu = this.menu.list.contains(this.repriceAll);
    if (selected.length > 0 && !isInMenu) this.menu.list.prepend(this.repriceAll);
    if (selected.length === 0 && isInMenu) this.progress.after(this.repriceAll);
    this.hideButton.hidden = selected.every(({ hidden }) => hidden);
    this.showButton.hidden = !selected.some(({ hidden }) => hidden);
  }

  /** Set the list's query. If it has several pages, offer to reprice all of them. */
  setQuery(query, hasPages) {
    this.#query = query;
    this.repriceAll.hidden = !hasPages;
  }

  async #collectSelected() {
    const selected = this.#items.filter((item) => this.has(item));
    return { selected, ...(await otherVariants(selected)) };
  }

  async #collectForMove() {
    const [from, withCodes] = [this.#query.category, this.account.hasPermission("settings")];
    const found = await this.#collectSelected();
    return { ...found, from, withCodes, promotions: await listPromotions(withCodes) };
  }

  async #collectAll() {
    const query = this.#query;
    const found = await findAllItems(query, (count) =>
      setText(this.progress, `${plural(count, "item")} found …`),
    );
    return { selected: [...found.values()], others: [], isComplete: true, query };
  }

  async #start(button, createDialog, collect) {
    if (this.#submission.isBusy) return;
    this.problem.replaceChildren();
    const collectAndConfirm = async () => {
      const found = await collect();
      if (this.element.isConnected) this.#confirm(createDialog, found);
    };
    await this.#submission
      .run(button, collectAndConfirm, showReadErrorIn(this.problem))
      .finally(() => setText(this.progress, ""));
  }

  #confirm(createDialog, { selected, others, isComplete, query, ...data }) {
    const chosenItems = () => (include.value ? [...selected, ...others] : selected);
    const { verb, edit, afterEdit, outcome, update, columns, includesVariants, ...options } =
      createDialog(chosenItems, data);
    const { fields = [], content = fields.map(({ element }) => element) } = options;
    const canInclude = others.length > 0 && selected.length + others.length <= ITEM_IDS_MAX;
    const include = new CheckboxField(
      "include",
      `Also ${verb.toLowerCase()} ${plural(others.length, "variant")} that you have not selected`,
      { checked: canInclude && includesVariants },
    );
    const list = new AffectedItems(columns);
    const title = h("span", {});
    const draw = () => {
      update?.();
      setText(title, `${verb} ${plural(chosenItems().length, "item")}?`);
      list.show(chosenItems());
    };
    const checkOpen = () => {
      if (!title.isConnected) throw new ApiError("conflict", "The change was cancelled.");
    };
    const showProgress = (count) => {
      checkOpen();
      setText(title, `Saving ${formatInteger(count)} of ${plural(selected.length, "item")} …`);
    };
    draw();
    openFormDialog({
      ...options,
      title,
      notice:
        (!isComplete || (others.length > 0 && !canInclude)) &&
        warningNotice(
          `These products ${others.length ? "have" : "may have"} further variants.`,
          "Only the items that are listed below will change.",
        ),
      content: h(
        "div",
        { class: "stack", oninput: draw },
        content,
        canInclude && include.element,
        list.element,
      ),
      confirmLabel: verb,
      send: async (values, { key }) => {
        const edited = edit(values);
        const check = () => checkUnedited(chosenItems(), new Map(edited.changes), query);
        // Checking first spares a large edit its upload if a price has changed.
        await check();
        checkOpen();
        try {
          await changeItems(edited, key, showProgress);
        } catch (error) {
          if (error.code === "conflict") await check(); // It has the names and the prices.
          const moved = new Set(changedMeanwhile(error).map(({ item }) => item));
          const names = chosenItems().flatMap((item) =>
            moved.has(item.id) ? variantName(item) : [],
          );
          refuseEdits(names.map((name) => `The categories of ${name} have changed.`));
          throw error;
        } finally {
          draw();
        }
        await afterEdit?.();
      },
      done: () => {
        toast(`${plural(chosenItems().length, "item")} ${outcome}.`);
        this.select(selected, false);
        this.all.focus();
        this.reload();
      },
    });
  }
}

/**
 * Refuse to overwrite a price that has been edited since `items` were read.
 *
 * @param query the search that found the items, if any; it takes fewer requests than their ids
 */
async function checkUnedited(items, changes, query) {
  const checked = items.filter(({ id }) => changes.get(id)?.price !== undefined);
  const found = query ? await findAllItems(query) : new Map();
  const rest = await getItems(checked.map(({ id }) => id).filter((id) => !found.has(id)));
  const edits = checked.flatMap((item) => {
    const current = found.get(item.id) ?? rest.get(item.id) ?? item;
    return describeEdit(item, current, changes.get(item.id)) ?? [];
  });
  refuseEdits(edits);
}

/** Throw a conflict with some descriptions of other people's edits, unless there are none. */
function refuseEdits(edits) {
  if (edits.length === 0) return;
  const more = edits.length - NAMED_EDITS_MAX;
  if (more > 0) edits.splice(NAMED_EDITS_MAX, more, `Not listed: ${plural(more, "more change")}.`);
  const advice = "Cancel, and check the products before you try again.";
  throw new ApiError("conflict", `${edits.join(" ")} ${advice}`);
}

/**
 * Describe an edit of the `shown` item that a change would undo, or return null. The item may have
 * its new value already, from an attempt whose response was lost.
 */
function describeEdit(shown, current, change) {
  const price = regularPrice(current);
  if (price === regularPrice(shown) || price === change.price) return null;
  return `The price of ${variantName(shown)} has changed to ${formatMoney(price)}.`;
}

/** Find the variants of the selected products that are not selected, such as on another page. */
async function otherVariants(selected) {
  const groups = [...new Set(selected.map(({ group }) => group).filter(Boolean))];
  const revision = groups.length && (await getRevision());
  const lists = await Promise.all(groups.map((group) => listVariants(group, revision)));
  const ids = new Set(selected.map(({ id }) => id));
  return {
    others: lists.flatMap(({ items }) => items).filter(({ id }) => !ids.has(id)),
    isComplete: lists.every(({ isComplete }) => isComplete),
  };
}
