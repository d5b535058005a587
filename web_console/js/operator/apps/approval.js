// @ts-check
// The page behind /wc-auth/v1/authorize, on which the owner approves an app's request for a key.

import { ApiError, api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { parseUrl } from "../../lib/input.js";
import { openReviewWarning } from "../orders/restore_review.js";
import { errorNotice } from "../widgets/error_notice.js";
import { holdsField, nameApp, paymentsField, SCOPES } from "./app_fields.js";

const TIMEOUT_MS = 120_000;

/** The approval page. Anyone can write its query, so it names the host that will get the key. */
export class AppApproval {
  title = "Connect an app";
  element = h("div", { class: "card card-pad stack wrap-anywhere" });
  #problem = h("div", { role: "alert" });
  #isBusy = false;
  /** The name of the key that an attempt without a response may have created. */
  #unconfirmedName = "";

  draw() {}

  /** @param {URLSearchParams} query */
  opened(query) {
    const given = Object.fromEntries(query);
    const { app_name: title, scope, user_id } = given;
    const callback = parseUrlWithScheme(given.callback_url, /^https:/i);
    const back = parseUrlWithScheme(given.return_url, /^https?:/i);
    if (!(title && user_id && Object.hasOwn(SCOPES, scope) && callback && back)) {
      const advice =
        "The app’s request is incomplete, or does not use HTTPS. Create its key under ";
      setChildren(this.element, h("p", {}, advice, h("a", { href: "#apps" }, "Apps"), " instead."));
      return;
    }
    const [payments, holds] = [paymentsField(), holdsField()];
    const leave = (/** @type {string} */ success) => {
      back.searchParams.set("success", success);
      back.searchParams.set("user_id", user_id);
      location.replace(back);
    };
    const approve = async (/** @type {{ currentTarget: HTMLElement }} */ event) => {
      const options = { payments: payments.value, holds: holds.value };
      const body = { scope, user_id, callback_url: callback.href, ...options };
      if (!this.#isBusy && (await this.#sendKey(title, body, event.currentTarget))) leave("1");
    };
    const deny = () => this.#isBusy || leave("0");
    const access = `It can then ${SCOPES[scope].toLowerCase()} your orders and products`;
    setChildren(
      this.element,
      h("h2", { class: "card-title" }, `Give ${callback.host} access to your shop?`),
      h("p", {}, "The app calls itself “", h("bdi", {}, title.slice(0, 60)), "”."),
      h("p", {}, `Approve it only if you started this connection and trust ${callback.host}.`),
      h("p", {}, `${access}, and see your customers’ names and addresses.`),
      openReviewWarning(),
      scope !== "read" && [payments.element, holds.element],
      this.#problem,
      h(
        "div",
        { class: "row-s" },
        h("button", { type: "button", class: "button", onclick: deny }, "Deny"),
        h("button", { type: "button", class: "button primary", onclick: approve }, "Approve"),
      ),
    );
  }

  /**
   * Have the server send a key to the app, and return whether the app took it.
   *
   * @type {(title: string, fields: object, button: HTMLElement) => Promise<boolean>}
   */
  async #sendKey(title, fields, button) {
    this.#isBusy = true;
    button.setAttribute("aria-busy", "true");
    try {
      await this.#refuseSecondKey();
      const body = { ...fields, ...(await nameApp(title)) };
      await api("POST", "/apps/approve", { body, timeout: TIMEOUT_MS }).catch((error) => {
        if (error.outcomeUnknown) this.#unconfirmedName = body.name;
        throw error;
      });
      return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      setChildren(this.#problem, errorNotice(error));
      this.#isBusy = false;
      button.removeAttribute("aria-busy");
      return false;
    }
  }

  /** Throw if an earlier attempt has created a key. Only the app knows whether it arrived. */
  async #refuseSecondKey() {
    const name = this.#unconfirmedName;
    if (!name || !(await api("GET", "/apps")).apps.some((app) => app.name === name)) return;
    const advice = "If the app does not work, disconnect it under Apps, and start again.";
    throw new ApiError("conflict", `You have already created the key ${name}. ${advice}`);
  }
}

/** @type {(text: string, scheme: RegExp) => URL | null} */
function parseUrlWithScheme(text, scheme) {
  return scheme.test(text) ? parseUrl(text) : null;
}
