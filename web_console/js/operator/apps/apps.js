// @ts-check
// The Apps view: the keys for WooCommerce's API, their use, and what was refused or ignored.

import { api } from "../../lib/api.js";
import { copyButton } from "../../lib/clipboard.js";
import { openDialog } from "../../lib/dialog.js";
import { h, setChildren } from "../../lib/dom.js";
import { openReviewWarning } from "../orders/restore_review.js";
import { showReadErrorIn } from "../widgets/error_notice.js";
import { SelectField } from "../widgets/fields.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { Poller } from "../widgets/poller.js";
import { section, table } from "../widgets/sections.js";
import { revokeToken } from "../widgets/token_api.js";
import { holdsField, nameApp, paymentsField, SCOPES } from "./app_fields.js";

/** The Apps view. */
export class Apps {
  title = "Apps";
  #shown = "";

  /** @param {{ ready: Promise<unknown>, formatDateTime: (at: number) => string }} shop */
  constructor(shop) {
    this.shop = shop;
    this.problem = h("div", { role: "alert" });
    this.list = h("div", {});
    this.refusals = h("div", {});
    this.ignored = h("div", {});
    this.connect = h(
      "button",
      { type: "button", class: "button primary", onclick: () => this.#connect() },
      "Connect an app …",
    );
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      section(
        "apps",
        "Connected apps",
        "Apps made for WooCommerce can work with your orders and products, unless they need a WordPress plugin.",
        this.list,
        this.connect,
      ),
      section(
        "refusals",
        "Refused requests",
        "Look here if an app does not work. Requests appear within a minute.",
        this.refusals,
      ),
      section(
        "ignored",
        "Ignored changes",
        "The app was told that these requests succeeded, but a part had no effect. Each reason appears once, with its latest request.",
        this.ignored,
      ),
    );
    this.poller = new Poller(
      () => shop.ready.then(() => api("GET", "/apps")),
      this.#show.bind(this),
      showReadErrorIn(this.problem),
    );
  }

  draw() {}

  opened() {
    this.poller.start();
  }

  stop() {
    this.poller.stop();
  }

  /** @param {Api.Apps} response */
  #show({ apps }) {
    this.problem.replaceChildren();
    if (JSON.stringify(apps) === this.#shown) return; // Redrawing would lose the focus.
    this.#shown = JSON.stringify(apps);
    const rows = apps.map(({ name, title, scope, payments, holds, used_at: usedAt }) => [
      [wrapped(title ?? name), title && h("p", { class: "hint" }, `Recorded as ${name}`)],
      `${SCOPES[scope]}${payments ? ", with payments" : ""}${holds ? ", holds orders" : ""}`,
      usedAt === null ? "Never" : this.shop.formatDateTime(usedAt),
      h(
        "div",
        { class: "row-s" },
        scope !== "read" &&
          rowButton("Change", title ?? name, () => this.#change(name, title, holds)),
        rowButton("Disconnect", title ?? name, () => this.#disconnect(name, title)),
      ),
    ]);
    showTable(this.list, "Apps", ["Name", "Access", "Last used", ""], rows);
    this.#showRequests(this.refusals, "Refusals", apps, "refusals");
    this.#showRequests(this.ignored, "Ignored changes", apps, "ignored");
  }

  /**
   * @param {HTMLElement} parent
   * @param {string} label
   * @param {Api.App[]} apps
   * @param {"refusals" | "ignored"} list
   */
  #showRequests(parent, label, apps, list) {
    const rows = apps
      .flatMap((app) => (app[list] ?? []).map((each) => ({ name: app.title ?? app.name, ...each })))
      .sort((a, b) => b.at - a.at)
      .map(({ name, at, request, message }) => [
        name,
        this.shop.formatDateTime(at),
        wrapped(request),
        wrapped(message),
      ]);
    showTable(parent, label, ["App", "Time", "Request", "Reason"], rows);
  }

  #connect() {
    let names = { name: "" };
    let namedKey = ""; // A retry keeps its name, although its first attempt may have taken it.
    openFormDialog({
      title: "Connect an app",
      notice: openReviewWarning(),
      fields: [
        new TextField("title", "App name", { missing: "Enter the app’s name." }),
        new SelectField("scope", "Access to orders and products", Object.entries(SCOPES)),
        paymentsField(),
        holdsField(),
      ],
      confirmLabel: "Create key",
      send: async ({ title, scope, payments, holds }, { key }) => {
        if (key !== namedKey) [names, namedKey] = [await nameApp(title), key];
        return api("POST", "/apps", {
          body: { ...names, scope, payments, ...(holds && { holds }) },
          key,
        });
      },
      done: (key) => this.#showKey({ ...key, ...names }),
    });
  }

  /** @param {Api.NewAppKey & { title?: string }} key */
  #showKey(key) {
    this.poller.start();
    const values = { "Consumer key": key.consumer_key, "Consumer secret": key.consumer_secret };
    const close = () => dialog.close();
    const dialog = openDialog({
      title: `New key: ${key.title ?? key.name}`,
      body: [
        h(
          "p",
          {},
          "In the app, choose WooCommerce. Enter your shop’s https:// address and these two values. They will not be shown again.",
        ),
        ...Object.entries(values).map(([label, value]) => {
          const hint = copyButton(value, `Copy ${label.toLowerCase()}`, { class: "button small" });
          return new TextField("", label, { value, hint, readonly: true }).element;
        }),
      ],
      actions: [h("button", { type: "button", class: "button primary", onclick: close }, "Done")],
      onclose: () => this.connect.focus(),
    });
    // Ignore Escape, so that the key is not lost by accident.
    dialog.addEventListener("cancel", (/** @type {Event} */ event) => event.preventDefault());
  }

  /** @type {(name: string, title?: string | null, allowed?: boolean) => void} */
  #change(name, title, allowed) {
    openFormDialog({
      title: `Change ${title ?? name}`,
      fields: [holdsField(allowed)],
      confirmLabel: "Save",
      send: (body, { key }) => api("PATCH", `/apps/${encodeURIComponent(name)}`, { body, key }),
      done: () => {
        this.connect.focus();
        this.poller.start();
      },
    });
  }

  /** @type {(name: string, title?: string | null) => void} */
  #disconnect(name, title) {
    openFormDialog({
      title: `Disconnect ${title ?? name}?`,
      description:
        "Its key stops working at once, and its webhooks are removed. " +
        "Orders that it holds stay on hold until you release them.",
      confirmLabel: "Disconnect",
      danger: true,
      send: () => revokeToken(name),
      done: () => {
        this.connect.focus();
        this.poller.start();
      },
    });
  }
}

/** @type {(verb: string, name: string, onclick: () => void) => HTMLElement} */
function rowButton(verb, name, onclick) {
  const label = { "aria-label": `${verb} ${name}` };
  return h("button", { type: "button", class: "button small", ...label, onclick }, `${verb} …`);
}

/** @param {string} text */
function wrapped(text) {
  return h("span", { class: "wrap-anywhere" }, text);
}

/** @type {(parent: HTMLElement, label: string, headings: string[], rows: unknown[][]) => void} */
function showTable(parent, label, headings, rows) {
  const empty = h("p", { class: "card-pad muted" }, "None yet.");
  setChildren(parent, rows.length ? table(label, headings, rows) : empty);
}
