// The operator's page: who is it, which place, and the two watches that feed it.

import { announce } from "../lib/announce.js";
import { onOutcome } from "../lib/api.js";
import { fill, h, setAttribute, setText } from "../lib/dom.js";
import { clock, plural } from "../lib/format.js";
import { connectionPill } from "../lib/pill.js";
import { Socket } from "../lib/socket.js";
import { onElsewhere } from "../lib/storage.js";
import { themeSwitch } from "../lib/theme.js";
import { toast } from "../lib/toast.js";
import { clockTime } from "./chart.js";
import { showCurrencyNotice } from "./currency_notice.js";
import { logOut, loginView, notYoursView } from "./login.js";
import { Model, inDatabase } from "./model.js";
import { picture } from "./pictures.js";
import { Places } from "./places.js";
import { followSettings } from "./settings.js";
import { Shop } from "./shop.js";
import { Setup } from "./setup.js";
import { Slips } from "./slips.js";
import { Views } from "./views.js";
import { whoIsHere } from "./who.js";

const TOLD = [
  "leader",
  "no_leader",
  "died",
  "started",
  "unreachable",
  "recovered",
  "upgraded",
  "members",
];
const STOCKED = ["items", "cluster"]; // The places that show stock.
const { shop: NAME = "cartnet" } = document.documentElement.dataset;
const part = (id) => document.getElementById(id);

class Page {
  #person = null;
  #views = null;
  #stops = [];
  #told = null;
  #first = true;

  constructor() {
    this.model = new Model();
    this.socket = new Socket();
    this.shop = new Shop();
    this.slips = new Slips(this.shop);
    this.places = new Places(part("nav"), part("cluster-nav"));
    setText(part("shop-name"), NAME);
    part("theme").append(themeSwitch());
    part("theme-below").append(themeSwitch()); // Narrow headers have no room for it.
    part("connect").addEventListener("click", () => this.socket.retryNow());
    this.socket.addEventListener("state", () => {
      if (this.#stops.length) this.#date();
    });
    followSettings(this.socket, this.shop, () => this.#views?.unsaved);
    addEventListener("hashchange", () => this.#route());
    onElsewhere("session", () => this.#beginAnew());
    onOutcome((code, method, path) => {
      // A wrong password is answered so, too.
      const ended = code === "unauthenticated" && !path.includes("password");
      if (ended && this.#stops.length) this.#logIn(true);
    });
    this.model.subscribe(() => {
      this.#views?.current?.draw();
      this.#tell();
    });
    setInterval(() => {
      const { report, isOld, stockIsOld } = this.model;
      if (report && (isOld || stockIsOld)) this.model.touch();
    }, 1000);
    part("skip").addEventListener("click", (event) => {
      event.preventDefault();
      part("main").focus();
    });
    fill(
      part("view"),
      h(
        "p",
        { class: "muted" },
        h("span", { class: "spinner", "aria-hidden": "true" }),
        " Asking the inventory group, which knows the operator, who this is …",
      ),
    );
    this.#begin();
  }

  async #begin() {
    const person = await whoIsHere();
    if (person === null) this.#logIn();
    else if (this.places.openTo(person)) this.#open(person);
    else this.#notYours(person.user);
  }

  /** The session has changed, and the connection still has the old one. */
  #beginAnew() {
    this.socket.reopen();
    return this.#begin();
  }

  #open(person) {
    if (this.#stops.length) return;
    fill(part("pill"), connectionPill(this.socket));
    fill(
      part("account"),
      h(
        "a",
        { class: "button small quiet", href: "/" },
        picture("shop"),
        h("span", { class: "word" }, "Shop"),
      ),
      h(
        "button",
        {
          type: "button",
          class: "button small quiet",
          onclick: () => this.#leave(),
        },
        picture("exit"),
        h("span", { class: "word" }, "Log out"),
      ),
    );
    if (person.user !== this.#person?.user) {
      this.#views = new Views(this, person);
      this.setup = person.isOperator ? new Setup(this.model, this.shop) : null;
      fill(part("setup"), this.setup?.element);
      showCurrencyNotice(this.shop, part("currency"));
    }
    this.#person = person;
    this.#stops = this.#watches(person);
    this.#route();
  }

  /** Be told of items, and of the cluster where that is somebody's affair. */
  #watches(person) {
    const { model, socket } = this;
    // Hidden items are for those who can change them.
    const all = person.may("catalogue") ? { all: true } : {};
    const stops = [
      socket.watch(
        "watch_inventory",
        () => {
          const { revision } = model.inventory;
          return revision === null ? all : { ...all, from_revision: revision };
        },
        (event) => model.takeInventory(event),
        undefined,
        { aside: true },
      ),
    ];
    if (person.may("cluster")) {
      stops.push(
        socket.watch(
          "watch_cluster",
          () => {
            model.expectWhole();
            return {};
          },
          (report) => model.takeReport(report),
          (error) => this.#ended(error),
        ),
      );
    }
    return stops;
  }

  #close() {
    for (const stop of this.#stops) stop();
    this.#stops = [];
    this.#views?.leave(false);
    this.places.hide();
    part("setup").hidden = true;
    this.#date();
    part("pill").replaceChildren();
    part("account").replaceChildren();
  }

  #ended(error) {
    if (error.code === "forbidden") this.#begin();
    else this.#logIn(true);
  }

  #logIn(ended = false) {
    this.#close();
    this.#head("Operator");
    const { element, focus } = loginView(() => this.#beginAnew(), ended);
    fill(part("view"), element);
    focus();
  }

  #notYours(user) {
    this.#close();
    this.#head("Operator");
    fill(
      part("view"),
      notYoursView(user, () => this.#beginAnew()),
    );
  }

  async #leave() {
    try {
      await logOut();
    } catch (error) {
      toast(`Not logged out: ${error.message}`);
      return;
    }
    location.reload();
  }

  #route() {
    if (!this.#stops.length) return;
    const found = this.places.find(location.hash);
    const before = this.#views.current;
    const { view, within } = this.#views.show(found);
    if (view === before) {
      view.opened?.(found.query); // It stays, and so does what is focused in it.
      return;
    }
    this.places.show(found.name, within);
    part("setup").hidden = within || found.name !== "orders";
    this.#head(view.title, view);
    fill(part("view"), view.element);
    this.#date();
    view.draw();
    view.opened?.(found.query);
    if (!this.#first) {
      scrollTo(0, 0);
      part("title").focus({ preventScroll: true });
    }
    this.#first = false;
  }

  /** A view's title has become known, or another. */
  retitle = (view) => {
    if (view === this.#views.current) this.#entitle(view.title);
  };

  #head(title, { lead, beside, actions } = {}) {
    fill(part("lead"), lead);
    fill(part("beside"), beside);
    fill(part("actions"), actions);
    this.#entitle(title);
  }

  #entitle(title) {
    setText(part("title"), title);
    document.title = `${title} · ${NAME}`;
  }

  /** Say under the title what this is, or since when it is old, or its stock is. */
  #date() {
    const { report, isOld, stockIsOld, inventory } = this.model;
    const open = this.#stops.length > 0;
    const { state } = this.socket;
    const ofCluster = open && this.places.current === "cluster";
    const old = ofCluster && report !== null && isOld;
    setText(part("subtitle"), ofCluster ? this.#subtitle() : "");
    setAttribute(part("subtitle"), "class", old ? "badge warn" : "muted small");
    part("connect").hidden = !open || (state !== "reconnecting" && state !== "offline");
    part("stock-as-of").hidden =
      !open || old || !stockIsOld || !STOCKED.includes(this.places.current);
    setText(
      part("stock-as-of"),
      inventory.currentAt ? `Stock as of ${clock(inventory.currentAt)}` : "Stock may be old",
    );
  }

  #subtitle() {
    const { report, isOld } = this.model;
    if (!report) return "Waiting for the first report …";
    const { cluster, replicas, groups, at } = report;
    if (isOld) return `No report since ${clockTime(at)}: what you see is old.`;
    const size = inDatabase(report)
      ? `a database, ${plural(replicas.length, "balancer")}`
      : `${plural(groups.length, "group")} · ${plural(replicas.length, "replica")}`;
    return `Cluster ${cluster} · ${size}`;
  }

  /** Say to a screen reader what has happened since the last report, in short. */
  #tell() {
    const { report, timeline } = this.model;
    if (!report) return;
    this.#date();
    this.places.warn(trouble(report));
    const newest = timeline.at(-1);
    const before = this.#told;
    this.#told = newest?.at ?? 0;
    if (before === null) return;
    const news = timeline.filter(({ at, kind }) => at > before && TOLD.includes(kind));
    if (news.length)
      announce(
        news
          .slice(-3)
          .map(({ text }) => `${text}.`)
          .join(" "),
      );
  }
}

/** What is wrong in the cluster, for those who look at the shop; null where nothing is. */
function trouble({ groups, replicas }) {
  const stopped = groups.filter(({ alive, majority }) => alive < majority);
  if (stopped.length) return ["bad", `no majority: ${stopped.map(({ name }) => name).join(", ")}`];
  const away = replicas.filter(({ state }) => state !== "alive");
  return away.length ? ["warn", `not there: ${away.map(({ name }) => name).join(", ")}`] : null;
}

new Page();
