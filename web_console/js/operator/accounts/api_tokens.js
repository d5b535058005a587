// The API tokens view: tokens for API clients, and the status of webhooks and order emails.

import {
  TOKEN_DAYS_DEFAULT,
  TOKEN_DAYS_MAX,
  TOKEN_NAME_CHARACTERS_MAX,
} from "../../../generated/constants.js";
import { ApiError, api, newIdempotencyKey } from "../../lib/api.js";
import { copyButton } from "../../lib/clipboard.js";
import { openDialog } from "../../lib/dialog.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatInteger, plural } from "../../lib/format.js";
import { parseInteger } from "../../lib/input.js";
import { toast } from "../../lib/toast.js";
import { showErrorIn, showReadErrorIn } from "../widgets/error_notice.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { attempt, attemptAsBusy } from "../widgets/requests.js";
import { section, table } from "../widgets/sections.js";
import { revokeToken } from "../widgets/token_api.js";
import {
  formatPermissions,
  PERMISSIONS,
  permissionFields,
  selectedPermissions,
} from "./permissions.js";
import { TOKENS_LOADED } from "./token_notice.js";

const REFRESH_MS = 10_000;
const STORED_PREFIX = "webhook:#";

/** Describe a stored webhook. Show only its host, since the rest of a URL may be secret. */
function describeWebhook({ url, owner, topic }) {
  // The server splits a URL like this; `new URL` reads a backslash differently.
  const host = url.split(/[/?#]/)[2].split("@").at(-1);
  return h("div", { class: "muted" }, `To ${host}, added by ${owner}`, topic && ` (${topic})`);
}

/** The API tokens view. */
export class ApiTokens {
  title = "API tokens";
  #timer = 0;
  #signatures = {};
  #webhooks = [];

  constructor(shop) {
    this.shop = shop;
    this.problem = h("div", { role: "alert" });
    this.tokens = h("div", {});
    this.receivers = h("div", {});
    this.create = h(
      "button",
      {
        type: "button",
        class: "button primary",
        onclick: () => this.#create(),
      },
      "Create token …",
    );
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      section(
        "tokens",
        "Tokens",
        "A token gives an app or script the permissions that you choose, for a limited time.",
        this.tokens,
        this.create,
      ),
      section(
        "receivers",
        "Order notifications",
        "Webhooks and email receive every order and order update, in sequence. If a recipient " +
          "is unavailable, its notifications are queued.",
        this.receivers,
      ),
    );
  }

  draw() {}

  opened() {
    this.#load();
    this.#timer = setInterval(() => this.#load(), REFRESH_MS);
  }

  stop() {
    clearInterval(this.#timer);
  }

  async #load() {
    if (document.hidden && this.#signatures.tokens) return;
    await attempt(async () => {
      await this.shop.ready;
      const [{ tokens }, { receivers }] = await Promise.all([
        api("GET", "/tokens"),
        api("GET", "/receivers"),
      ]);
      if (receivers.some(({ name }) => name.startsWith(STORED_PREFIX))) {
        this.#webhooks = (await api("GET", "/webhooks")).webhooks;
      }
      this.problem.replaceChildren();
      this.#show("tokens", tokens);
      dispatchEvent(new CustomEvent(TOKENS_LOADED, { detail: tokens }));
      this.#showReceivers(receivers);
    }, showReadErrorIn(this.problem));
  }

  /** Redraw a table only if its data has changed, so that it keeps the focus. */
  #show(name, rows) {
    const signature = JSON.stringify(rows);
    if (signature === this.#signatures[name]) return;
    this.#signatures[name] = signature;
    setChildren(this[name], name === "tokens" ? this.#tokenTable(rows) : this.#receiverTable(rows));
  }

  // --- Tokens ------------------------------------------------------------------------------------

  #tokenTable(tokens) {
    if (!tokens.length) return h("p", { class: "card-pad muted" }, "No tokens yet.");
    return table(
      "Tokens",
      ["Name", "Permissions", "Created", "Last used", "Expires", ""],
      tokens.map((token) => [
        h("span", { class: "mono wrap-anywhere" }, token.name),
        formatPermissions(token.rights),
        this.shop.formatDate(token.created_at),
        token.used_at ? this.shop.formatDate(token.used_at) : "Not recorded",
        h(
          "div",
          { class: "row-s" },
          this.shop.formatDateTime(token.ends_at),
          token.expiring && h("span", { class: "badge warn" }, "Expires soon"),
        ),
        h(
          "button",
          {
            type: "button",
            class: "button small",
            "aria-label": `Revoke ${token.name}`,
            onclick: () => this.#remove(token.name),
          },
          "Revoke\u00a0…",
        ),
      ]),
    );
  }

  #create() {
    const days = new TextField("days", "Expires after (days)", {
      value: String(TOKEN_DAYS_DEFAULT),
      inputmode: "numeric",
      missing: "Enter a whole number of days.",
    });
    openFormDialog({
      title: "Create token",
      fields: [
        new TextField("name", "Token name", {
          hint: "Use letters, digits and . _ - (for example, accounting).",
          spellcheck: "false",
          missing: "Enter a name. It appears in the history of the orders that the token changes.",
          maxlength: TOKEN_NAME_CHARACTERS_MAX,
        }),
        ...permissionFields(Object.keys(PERMISSIONS), ["orders"]),
        days,
      ],
      confirmLabel: "Create token",
      send: ({ name, days: text, ...ticked }, { key }) => {
        const rights = selectedPermissions(ticked);
        const count = parseInteger(text);
        if (!rights.length) throw new ApiError("bad_request", "Select at least one permission.");
        if (count === null || count < 1 || count > TOKEN_DAYS_MAX) {
          throw new ApiError(
            "bad_request",
            `Enter a whole number of days from 1 to ${formatInteger(TOKEN_DAYS_MAX)}.`,
          );
        }
        return api("POST", "/tokens", { body: { name, rights, days: count }, key });
      },
      done: (response) => this.#showToken(response),
    });
  }

  /** Show a new token. The server never returns it again. */
  #showToken({ name, token }) {
    this.#load();
    const field = h("input", {
      class: "input mono",
      readonly: true,
      value: token,
      "aria-label": `Token for ${name}`,
      onfocus: () => field.select(),
    });
    const done = h(
      "button",
      { type: "button", class: "button", onclick: () => dialog.close() },
      "Done",
    );
    const copy = copyButton(token, "Copy", { class: "button primary" });
    const dialog = openDialog({
      title: `New token: ${name}`,
      body: [
        h("p", {}, "Copy the token now. It will not be shown again."),
        field,
        h(
          "p",
          { class: "hint" },
          "Send it in the header ",
          h("code", {}, "Authorization: Bearer TOKEN"),
          ". Anyone who has the token can use its permissions.",
        ),
      ],
      actions: [done, copy],
      onclose: () => this.create.focus(),
    });
    // Ignore Escape, so that the token is not lost by accident.
    dialog.addEventListener("cancel", (event) => event.preventDefault());
    copy.focus();
  }

  #remove(name) {
    openFormDialog({
      title: `Revoke the token ${name}?`,
      description:
        "Any app that uses this token will lose access, and its webhooks will be removed.",
      confirmLabel: "Revoke",
      danger: true,
      send: () => revokeToken(name),
      done: () => {
        toast(`Token ${name} revoked.`);
        this.create.focus();
        this.#load();
      },
    });
  }

  // --- Webhooks and email ------------------------------------------------------------------------

  #showReceivers(receivers) {
    const webhooks = new Map(this.#webhooks.map((each) => [STORED_PREFIX + each.id, each]));
    const rows = receivers.map((each) => ({ ...each, webhook: webhooks.get(each.name) }));
    this.#show("receivers", rows);
  }

  #receiverTable(receivers) {
    if (!receivers.length) {
      return h(
        "p",
        { class: "card-pad muted" },
        "None yet. Set up webhooks and email in ",
        h("code", {}, "cartnet.ini"),
        ".",
      );
    }
    return table(
      "Recipients",
      ["Name", "Queued", "Status", ""],
      receivers.map((each) => [
        h(
          "div",
          { class: "wrap-anywhere" },
          each.name,
          each.webhook && describeWebhook(each.webhook),
        ),
        formatInteger(each.waiting),
        this.#receiverState(each),
        h("div", { class: "row-s" }, this.#receiverButtons(each)),
      ]),
    );
  }

  #receiverButtons({ name, stopped }) {
    const button = (text, label, onclick) =>
      h("button", { type: "button", class: "button small", "aria-label": label, onclick }, text);
    const resume = (event) => this.#resume(name, event.currentTarget);
    const id = name.split(STORED_PREFIX)[1];
    return [
      stopped && button("Try again", `Try ${name} again`, resume),
      id && button("Remove …", `Remove ${name}`, () => this.#removeWebhook(Number(id))),
    ];
  }

  #removeWebhook(webhook) {
    openFormDialog({
      title: `Remove webhook #${webhook}?`,
      description: "The app or script behind it will no longer be told about orders.",
      confirmLabel: "Remove",
      danger: true,
      send: (_, { key }) => api("POST", "/webhooks/remove", { body: { webhook }, key }),
      done: () => {
        this.create.focus();
        this.#load();
      },
    });
  }

  #receiverState({
    stopped,
    failing_since: since,
    why: reason,
    blocked = since !== null,
    deferred = 0,
    failed = 0,
    webhook,
  }) {
    const badge = (tone, text) => h("span", { class: `badge ${tone}` }, text);
    if (webhook?.paused) return badge("warn", "Paused");
    if (webhook && since === null && reason)
      return h("div", { class: "wrap-anywhere" }, badge("warn", "Waiting"), h("p", {}, reason));
    if (since === null && !failed) return badge("ok", "Working");
    return h(
      "div",
      { class: "stack-s wrap-anywhere" },
      h(
        "div",
        { class: "row-s" },
        blocked && (stopped ? badge("bad", "Stopped") : badge("warn", "Retrying")),
        deferred > 0 && badge("warn", `${plural(deferred, "email")} delayed`),
        failed > 0 && badge("bad", `${plural(failed, "email")} failed`),
        deferred + failed > 0 && h("a", { href: "#settings?show=email" }, "Show the emails"),
      ),
      since !== null &&
        h(
          "span",
          {},
          `Since ${this.shop.formatDateTime(since)}: `,
          h("bdi", {}, reason ?? "no response"),
        ),
    );
  }

  async #resume(name, button) {
    const send = async () => {
      const { receivers } = await api("POST", `/receivers/${encodeURIComponent(name)}/resume`, {
        key: newIdempotencyKey(),
      });
      this.#showReceivers(receivers);
      toast(`Retrying ${name}.`);
    };
    await attemptAsBusy(button, send, showErrorIn(this.problem));
  }
}
