// Creates and switches between views, and keeps those that have unsaved changes.

import { toast } from "../lib/toast.js";
import { ApiTokens } from "./accounts/api_tokens.js";
import { BuyerDetail } from "./accounts/buyer_detail.js";
import { CustomerDetail } from "./accounts/customer_detail.js";
import { Customers } from "./accounts/customers.js";
import { OwnAccount } from "./accounts/own_account.js";
import { Staff } from "./accounts/staff.js";
import { AppApproval } from "./apps/approval.js";
import { Apps } from "./apps/apps.js";
import { Arrange } from "./arranging/arrange.js";
import { Books } from "./books/books.js";
import { Charts } from "./cluster/charts.js";
import { CommandMenu } from "./cluster/commands.js";
import { Overview } from "./cluster/overview.js";
import { ReplicaDetail } from "./cluster/replica_detail.js";
import { Replicas } from "./cluster/replicas.js";
import { Timeline } from "./cluster/timeline.js";
import { ImportPage } from "./imports/import.js";
import { NewOrder } from "./new_order/new_order.js";
import { editSteps } from "./order_changes/edit_dialog.js";
import { OrderDetail } from "./orders/order_detail.js";
import { Orders } from "./orders/orders.js";
import { RestoreReview } from "./orders/restore_review.js";
import { TrackingUpload } from "./orders/shipments.js";
import { ProductReviews } from "./product_reviews/product_reviews.js";
import { GoogleFeed } from "./products/google_feed.js";
import { ProductPage } from "./products/product_page.js";
import { Products } from "./products/products.js";
import { SalesOverview } from "./sales_overview.js";
import { DiscountUpload } from "./settings/discount_upload.js";
import { Discounts } from "./settings/discounts.js";
import { Redirects } from "./settings/redirects.js";
import { PAGES, pageOf } from "./settings/settings_menu.js";
import { SettingsPage } from "./settings/settings_page.js";
import { TaxTable } from "./settings/tax_table.js";
import { NextStep } from "./setup/next_step.js";
import { SetupProgress } from "./setup/progress.js";
import { Withdrawals } from "./withdrawals/withdrawals.js";

/**
 * The views of the operator's page.
 *
 * A view has `title`, `element` and `draw()`. It may also have `opened(query)`, `stop()`,
 * `unsaved`, `leaveNotice`, and the header elements `backLink`, `badges` and `actions`. Top-level
 * views live as long as the page, so typed text survives an expired session. A view that is left
 * with unsaved changes gains `dismissReminder()`, which closes the toast about them.
 */
export class Views {
  #unsaved = new Map();

  /**
   * @param page an object with `model`, `socket`, `shop`, `slips` and `retitle(view)`
   * @param {Views | null} earlier the views from before the account's permissions changed; those
   *   with unsaved changes are kept
   */
  constructor(page, account, earlier = null) {
    this.page = page;
    const { model, shop, slips } = page;
    const menu = new CommandMenu(model);
    this.progress = new SetupProgress(model, shop, account);
    this.nextStep = account.isOperator ? new NextStep(this.progress, shop) : null;
    this.topLevel = {
      sales: new SalesOverview({ shop, account, progress: this.progress }),
      orders: new Orders(model, shop, slips, account),
      items: new Products(model, page.socket, shop, account),
      "product-reviews": new ProductReviews(shop, account),
      people: new Customers(shop, account),
      books: new Books(shop, account),
      discounts: new Discounts(shop, account),
      account: new OwnAccount(account),
      staff: new Staff(),
      apps: new Apps(shop),
      programs: new ApiTokens(shop),
      overview: new Overview(model, menu),
      replicas: new Replicas(model, menu),
      charts: new Charts(model, page.socket, account),
      timeline: new Timeline(model, page.socket),
    };
    for (const page of PAGES.filter(({ section }) => section))
      this.topLevel[page.href] = new SettingsPage(shop, account, page);
    for (const [name, view] of Object.entries(earlier?.topLevel ?? {}))
      if (view.unsaved) this.topLevel[name] = view;
    if (earlier) this.#unsaved = earlier.#unsaved;
    this.account = account;
    addEventListener("beforeunload", (event) => {
      if (this.unsaved) event.preventDefault();
    });
  }

  /** Whether the current view or an earlier one has unsaved changes. */
  get unsaved() {
    const views = [this.current, ...Object.values(this.topLevel), ...this.#unsaved.values()];
    return views.some((view) => view?.unsaved);
  }

  /** Switch to the view for a route, and return `{ view, isSubpage }`. */
  show(route) {
    const { id, query } = route;
    const name = route.name === "settings" ? pageOf(route).href : route.name;
    const isSubpage = id !== null || !Object.hasOwn(this.topLevel, name);
    const key = isSubpage ? `#${name}/${id}?${query}` : null;
    if (!isSubpage && this.current === this.topLevel[name])
      return { view: this.current, isSubpage };
    this.leave();
    const kept = this.#unsaved.get(key); // It may have finished saving since it was left.
    const subpage = () => (kept?.unsaved ? kept : this.#createSubpage(name, id, query));
    const view = isSubpage ? subpage() : this.topLevel[name];
    this.#unsaved.delete(key);
    view.dismissReminder?.();
    Object.assign(this, { current: view, key, hash: location.hash });
    return { view, isSubpage };
  }

  /** Leave the current view. If `warn` is true and it has unsaved changes, show a toast. */
  leave(warn = true) {
    const { current: view, key, hash: address } = this;
    this.current = null;
    view?.stop?.();
    if (!view?.unsaved) return;
    if (key !== null) this.#unsaved.set(key, view);
    if (warn) {
      const [text, label] = view.leaveNotice ?? [
        `“${view.title}” has unsaved changes.`,
        "Continue editing",
      ];
      view.dismissReminder = toast(text, [
        label,
        () => {
          location.hash = address;
        },
      ]);
    }
  }

  #createSubpage(name, id, query) {
    const { model, socket, shop, slips, retitle } = this.page;
    const onTitle = () => retitle(view);
    const view = {
      orders: () =>
        new OrderDetail(id, {
          shop,
          slips,
          account: this.account,
          backUrl: this.topLevel.orders.url,
          retitle: onTitle,
          editSteps,
        }),
      items: () => new ProductPage(socket, { id, shop, account: this.account, retitle: onTitle }),
      "add-item": () =>
        new ProductPage(socket, {
          shop,
          account: this.account,
          retitle: onTitle,
          copy: query.get("copy"),
        }),
      "approve-app": () => new AppApproval(),
      arrange: () => new Arrange(),
      google: () => new GoogleFeed(),
      import: () => new ImportPage(shop),
      "new-order": () => new NewOrder(shop, this.account),
      redirects: () => new Redirects(),
      "restore-review": () => new RestoreReview(shop, this.account),
      "tax-table": () => new TaxTable(),
      tracking: () => new TrackingUpload(this.account),
      "upload-codes": () => new DiscountUpload(shop),
      withdrawals: () => new Withdrawals(shop),
      people: () => new CustomerDetail(id, { shop, account: this.account }),
      buyers: () => new BuyerDetail(id, { shop, retitle: onTitle }),
      replicas: () => new ReplicaDetail(model, socket, id),
    }[name]();
    return view;
  }
}
