// The entry point of the operator's page: login, routing, and the inventory and cluster watches.

import { announce } from "../lib/announce.js";
import { onOutcome } from "../lib/api.js";
import { connectionBadge } from "../lib/connection_badge.js";
import { h, setAttribute, setChildren, setText } from "../lib/dom.js";
import { selectNumbersOnFocus } from "../lib/focus.js";
import { formatTime, plural } from "../lib/format.js";
import { Socket } from "../lib/socket.js";
import { onStorageChange } from "../lib/storage.js";
import { themeSwitch } from "../lib/theme.js";
import { toast } from "../lib/toast.js";
import { AccessWatch } from "./accounts/access_watch.js";
import { loadAccount } from "./accounts/account.js";
import { loginView, logOut, noAccessView } from "./accounts/login.js";
import { watchTokenExpiry } from "./accounts/token_notice.js";
import { formatClockTime } from "./cluster/chart.js";
import { showLostOrdersNotice } from "./cluster/lost_orders_notice.js";
import { Model, usesPostgres } from "./cluster/model.js";
import { DEMO_IDS } from "./items/demo_items.js";
import { Navigation } from "./navigation.js";
import { PackingSlips } from "./orders/packing_slips.js";
import { watchRestoreReview } from "./orders/restore_review.js";
import { watchStripe } from "./orders/stripe_notices.js";
import { showCurrencyNotice } from "./settings/currency_notice.js";
import { pageOf, SettingsMenu } from "./settings/settings_menu.js";
import { showShopSectionNotice } from "./settings/shop_section_notice.js";
import { OPENING_URL } from "./setup/opening.js";
import { Views } from "./views.js";
import { icon } from "./widgets/icons.js";
import { helpUrl } from "./widgets/manual.js";
import { Shop } from "./widgets/shop.js";
import { shopNotices } from "./widgets/shop_notices.js";

const ANNOUNCED_KINDS = [
  "leader",
  "no_leader",
  "died",
  "started",
  "unreachable",
  "recovered",
  "upgraded",
  "members",
];
const STOCK_TABS = ["items", "cluster"]; // The tabs that show stock.
const byId = (id) => document.getElementById(id);

class OperatorPage {
  #account = null;
  #accessWatch = new AccessWatch();
  #views = null;
  #stopWatches = [];
  #announcedUntil = null;
  #isFirstRoute = true;

  constructor() {
    this.model = new Model();
    this.socket = new Socket();
    this.shop = new Shop();
    this.slips = new PackingSlips(this.shop);
    this.navigation = new Navigation(byId("nav"), byId("cluster-nav"));
    this.settingsMenu = new SettingsMenu((hash) => this.navigation.mayOpen(hash));
    this.#drawShopName();
    byId("theme").append(themeSwitch());
    byId("theme-below").append(themeSwitch()); // Used when the header is too narrow.
    byId("connect").addEventListener("click", () => this.socket.retryNow());
    this.socket.addEventListener("state", () => {
      if (this.#stopWatches.length) this.#updateSubtitle();
      if (this.socket.open) this.shop.refresh(); // A restart may have changed the settings.
    });
    this.shop.subscribe(() => this.#onShopChange());
    addEventListener("hashchange", () => this.#route());
    onStorageChange("session", () => this.#restart());
    onOutcome((code, _method, path) => {
      // A wrong password causes the same error code.
      const expired = code === "unauthenticated" && !path.includes("password");
      if (expired && this.#stopWatches.length) this.#showLogin(true);
    });
    this.model.subscribe(() => {
      this.#views?.current?.draw();
      this.#onReport();
    });
    setInterval(() => {
      const { report, isStale, isStockStale } = this.model;
      if (report && (isStale || isStockStale)) this.model.notify();
    }, 1000);
    byId("skip").addEventListener("click", (event) => {
      event.preventDefault();
      byId("main").focus();
    });
    setChildren(
      byId("view"),
      h(
        "p",
        { class: "muted" },
        h("span", { class: "spinner", "aria-hidden": "true" }),
        " Checking your session …",
      ),
    );
    this.#start();
  }

  get #shopName() {
    return this.shop.info?.name ?? document.documentElement.dataset.shop ?? "cartnet";
  }

  #drawShopName() {
    setText(byId("shop-name"), this.#shopName);
    byId("home-link").setAttribute("aria-label", `${this.#shopName}, shop administration`);
  }

  #onShopChange() {
    this.#drawShopName();
    this.#setTitle(byId("title").textContent);
    this.#views?.current?.draw();
    if (this.#stopWatches.length) showCurrencyNotice(this.shop);
    this.#drawClosedBadge();
  }

  /** Tell all staff that the shop is closed, with a link for those who may open it. */
  #drawClosedBadge() {
    const badge = byId("closed");
    badge.hidden = !this.#stopWatches.length || !this.shop.info?.closed;
    const isLink = !badge.hidden && this.navigation.mayOpen(OPENING_URL);
    setAttribute(badge, "href", isLink && OPENING_URL);
  }

  async #start() {
    const account = await loadAccount();
    if (account === null) this.#showLogin();
    else if (!account.needsNewPassword && this.navigation.showTabsFor(account)) this.#open(account);
    else this.#showNoAccess(account);
  }

  /** Start again after a login or logout. The socket must reconnect to use the new session. */
  #restart() {
    this.socket.reopen();
    return this.#start();
  }

  #open(account) {
    if (this.#stopWatches.length) return;
    setChildren(byId("pill"), connectionBadge(this.socket));
    setChildren(
      byId("account"),
      h("a", { class: "button small quiet", href: "/" }, icon("shop"), "Shop"),
      h(
        "button",
        {
          type: "button",
          class: "button small quiet",
          onclick: () => this.#logOut(),
        },
        icon("exit"),
        "Log out",
      ),
    );
    const before = this.#account;
    if (account.user !== before?.user) this.#views = new Views(this, account);
    else if (!account.hasPermissionsOf(before) || !before.hasPermissionsOf(account))
      this.#views = new Views(this, account, this.#views);
    shopNotices.clear();
    setChildren(byId("shop-notices"), shopNotices.element);
    showCurrencyNotice(this.shop);
    this.#account = account;
    this.#stopWatches = this.#startWatches(account);
    setChildren(byId("next-step"), this.#views.nextStep?.element);
    this.#drawClosedBadge();
    this.#route();
  }

  /**
   * Watch the inventory's status, and also Stripe and the cluster if the user has permission.
   * Returns the stop functions.
   */
  #startWatches(account) {
    const { model, socket } = this;
    // Only users who can edit products see hidden ones.
    const all = account.hasPermission("catalogue") ? { all: true } : {};
    const stops = [
      socket.watch(
        "watch_items",
        () => ({ ids: DEMO_IDS, ...all }),
        (event) => model.applyInventory(event),
        undefined,
        { ignoreState: true },
      ),
    ];
    if (account.hasPermission("orders") || account.hasPermission("payments"))
      stops.push(watchRestoreReview());
    const hasStripeProblem = () => (model.report?.problems ?? []).some((p) => p.kind === "stripe");
    if (account.hasPermission("orders")) stops.push(watchStripe(hasStripeProblem));
    if (account.isOperator) stops.push(watchTokenExpiry(this.shop));
    else stops.push(this.#accessWatch.start(account, (current) => this.#showNoAccess(current)));
    if (account.hasPermission("cluster")) {
      stops.push(
        socket.watch(
          "watch_cluster",
          () => {
            model.expectFullTimeline();
            return {};
          },
          (report) => model.applyReport(report),
          (error) => this.#onWatchEnd(error),
        ),
      );
    }
    return stops;
  }

  #close() {
    for (const stop of this.#stopWatches) stop();
    this.#stopWatches = [];
    this.#views?.leave(false);
    this.#views?.nextStep?.show(null);
    this.#drawClosedBadge();
    this.navigation.hide();
    this.settingsMenu.element.remove();
    shopNotices.element.remove();
    showShopSectionNotice(null);
    this.#updateSubtitle();
    byId("pill").replaceChildren();
    byId("account").replaceChildren();
  }

  #onWatchEnd(error) {
    if (error.code === "forbidden") this.#start();
    else this.#showLogin(true);
  }

  #showLogin(expired = false) {
    this.#close();
    this.#setHeader("Log in");
    byId("help").href = helpUrl("login");
    const { element, focus } = loginView(() => this.#restart(), expired);
    setChildren(byId("view"), element);
    focus();
  }

  #showNoAccess(account) {
    this.#close();
    for (const dialog of document.querySelectorAll("dialog[open]")) dialog.close();
    this.#setHeader(account.needsNewPassword ? "Your account" : "No access");
    setChildren(
      byId("view"),
      noAccessView(account, () => this.#restart()),
    );
  }

  async #logOut() {
    try {
      await logOut();
    } catch (error) {
      toast(`Could not log out: ${error.message}`);
      return;
    }
    location.reload();
  }

  #route() {
    if (!this.#stopWatches.length) return;
    const route = this.navigation.find(location.hash);
    const before = this.#views.current;
    const { view, isSubpage } = this.#views.show(route);
    this.settingsMenu.show(route);
    shopNotices.collapse();
    this.#views.nextStep?.show(route.name);
    if (view === before) {
      view.opened?.(route.query); // The view is unchanged, so keep its DOM and focus.
      return;
    }
    this.navigation.show(route.name, isSubpage);
    const { name } = route.name === "settings" ? pageOf(route) : route;
    byId("help").href = helpUrl(name, this.navigation.current);
    if (this.navigation.current === "settings")
      byId("cluster-nav").after(this.settingsMenu.element);
    else this.settingsMenu.element.remove();
    this.#setHeader(view.title, view);
    setChildren(byId("view"), view.element);
    this.#updateSubtitle();
    view.draw();
    view.opened?.(route.query);
    this.#views.progress.refresh();
    if (!this.#isFirstRoute) {
      scrollTo(0, 0);
      byId("title").focus({ preventScroll: true });
    }
    this.#isFirstRoute = false;
  }

  /** Update the heading after a view has changed its title. */
  retitle = (view) => {
    if (view === this.#views.current) this.#setTitle(view.title);
  };

  #setHeader(title, { backLink: lead, badges: beside, actions } = {}) {
    setChildren(byId("lead"), lead);
    setChildren(byId("beside"), beside);
    setChildren(byId("actions"), actions);
    this.#setTitle(title);
  }

  #setTitle(title) {
    setText(byId("title"), title);
    document.title = `${title} · ${this.#shopName}`;
  }

  /** Update the subtitle, and the warnings about out-of-date cluster or stock data. */
  #updateSubtitle() {
    const { report, isStale, isStockStale, inventory } = this.model;
    const open = this.#stopWatches.length > 0;
    const { state } = this.socket;
    const onClusterTab = open && this.navigation.current === "cluster";
    const old = onClusterTab && report !== null && isStale;
    setText(byId("subtitle"), onClusterTab ? this.#subtitle() : "");
    setAttribute(byId("subtitle"), "class", old ? "badge warn" : "muted small");
    byId("connect").hidden = !open || (state !== "reconnecting" && state !== "offline");
    byId("stock-as-of").hidden =
      !open || old || !isStockStale || !STOCK_TABS.includes(this.navigation.current);
    setText(
      byId("stock-as-of"),
      inventory.currentAt
        ? `Stock as of ${formatTime(inventory.currentAt)}`
        : "Stock may be out of date",
    );
  }

  #subtitle() {
    const { report, isStale } = this.model;
    if (!report) return "Waiting for the first report …";
    const { cluster, replicas, groups, at } = report;
    if (isStale) return `No report since ${formatClockTime(at)}. This page is out of date.`;
    const size = usesPostgres(report)
      ? `a database, ${plural(replicas.length, "balancer")}`
      : `${plural(groups.length, "group")} · ${plural(replicas.length, "replica")}`;
    return `Cluster ${cluster} · ${size}`;
  }

  /** Update the status displays, and announce new timeline events to screen readers. */
  #onReport() {
    const { report, timeline } = this.model;
    if (!report) return;
    this.#updateSubtitle();
    this.navigation.warn(clusterProblem(report));
    const isOpen = this.#stopWatches.length > 0;
    showShopSectionNotice(isOpen ? report.shop_differences : null);
    showLostOrdersNotice(isOpen ? report.problems : []);
    const newest = timeline.at(-1);
    const before = this.#announcedUntil;
    this.#announcedUntil = newest?.at ?? 0;
    if (before === null) return;
    const newEntries = timeline.filter(
      ({ at, kind }) => at > before && ANNOUNCED_KINDS.includes(kind),
    );
    if (newEntries.length)
      announce(
        newEntries
          .slice(-3)
          .map(({ text }) => `${text}.`)
          .join(" "),
      );
  }
}

/**
 * Summarise cluster problems as `[tone, text]` for the Cluster tab. Returns null if there are none.
 */
function clusterProblem({ groups, replicas, problems }) {
  const stopped = groups.filter(({ alive, majority }) => alive < majority);
  if (stopped.length) return ["bad", `no majority: ${stopped.map(({ name }) => name).join(", ")}`];
  const down = replicas.filter(({ state }) => state !== "alive");
  if (down.length) return ["warn", `unavailable: ${down.map(({ name }) => name).join(", ")}`];
  return problems.length ? ["warn", plural(problems.length, "problem")] : null;
}

selectNumbersOnFocus();
new OperatorPage();
