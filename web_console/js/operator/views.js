// The views, by what an address says; and those that somebody left before they had saved.

import { toast } from "../lib/toast.js";
import { Charts } from "./charts.js";
import { CommandMenu } from "./commands.js";
import { Customer } from "./customer.js";
import { Detail } from "./detail.js";
import { ImportPage } from "./import.js";
import { Inventory } from "./inventory.js";
import { ItemPage } from "./item_page.js";
import { OrderDetail } from "./order_detail.js";
import { Orders } from "./orders.js";
import { Overview } from "./overview.js";
import { People } from "./people.js";
import { Programs } from "./programs.js";
import { Replicas } from "./replicas.js";
import { Timeline } from "./timeline.js";

/**
 * Each has title, element and draw(), and may have opened(query), stop() and `unsaved`,
 * and what stands above, beside and at the end of its title: lead, beside and actions.
 * Those of whole places live as long as the page: what is typed outlasts an ended session.
 */
export class Views {
  #unsaved = new Map();

  /** @param page has model, socket, shop, slips, and `retitle(view)` */
  constructor(page, person) {
    this.page = page;
    const { model, shop, slips } = page;
    const menu = new CommandMenu(model);
    this.places = {
      orders: new Orders(model, shop, slips),
      items: new Inventory(model, page.socket),
      people: new People(shop, person),
      programs: new Programs(shop),
      overview: new Overview(model, menu),
      replicas: new Replicas(model, menu),
      charts: new Charts(model, page.socket),
      timeline: new Timeline(model, page.socket),
    };
    this.person = person;
    addEventListener("beforeunload", (event) => {
      if (this.unsaved) event.preventDefault();
    });
  }

  /** Whether anything is typed, here or where somebody was before, that is not saved. */
  get unsaved() {
    return this.#unsaved.size > 0 || Boolean(this.current?.unsaved);
  }

  /** Go to what an address says; returns that view, and whether it is one within a place. */
  show({ name, of, query }) {
    const within = of !== null || !Object.hasOwn(this.places, name);
    const at = within ? `#${name}/${of}?${query}` : null;
    if (!within && this.current === this.places[name]) return { view: this.current, within };
    this.leave();
    const view = within
      ? (this.#unsaved.get(at) ?? this.#make(name, of, query))
      : this.places[name];
    this.#unsaved.delete(at);
    Object.assign(this, { current: view, at, address: location.hash });
    return { view, within };
  }

  /** Leave the view that is shown; `told`: say what has not been saved there. */
  leave(told = true) {
    const { current: view, at, address } = this;
    this.current = null;
    view?.stop?.();
    if (!view?.unsaved) return;
    this.#unsaved.set(at, view);
    if (told) {
      toast(`“${view.title}” is not saved yet.`, [
        "Go on with it",
        () => {
          location.hash = address;
        },
      ]);
    }
  }

  #make(name, of, query) {
    const { model, socket, shop, slips, retitle } = this.page;
    const titled = () => retitle(view);
    const view = {
      orders: () =>
        new OrderDetail(of, {
          shop,
          slips,
          person: this.person,
          back: this.places.orders.address,
          retitle: titled,
        }),
      items: () => new ItemPage(model, { id: of, retitle: titled }),
      "add-item": () => new ItemPage(model, { like: query.get("like"), retitle: titled }),
      import: () => new ImportPage(model),
      people: () => new Customer(of, { shop, person: this.person }),
      replicas: () => new Detail(model, socket, of),
    }[name]();
    return view;
  }
}
