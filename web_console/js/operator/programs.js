// The place for programs: their tokens, and who is told of orders.

import { ApiError, api, newKey } from "../lib/api.js";
import { openDialog } from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { integer, plural } from "../lib/format.js";
import { toast } from "../lib/toast.js";
import { wholeOf } from "../lib/typing.js";
import { TextField, ask } from "./ask.js";
import { copyButton } from "../lib/copying.js";
import { errorNotice } from "./error_notice.js";
import { rightFields, rightWords, tickedRights } from "./rights.js";
import { section, table } from "./sections.js";
import { UndeliveredMail } from "./undelivered_mail.js";

const REFRESH_MS = 10_000;
const DAYS_MAX = 3650;

/** What a token can be for. */
const GIVEN = ["orders", "payments", "catalogue", "customers", "cluster"];

/** The view. */
export class Programs {
  title = "Programs";
  #timer = 0;
  #shown = {};

  constructor(shop) {
    this.shop = shop;
    this.problem = h("div", { role: "alert" });
    this.tokens = h("div", {});
    this.receivers = h("div", {});
    this.mail = new UndeliveredMail(shop);
    this.create = h(
      "button",
      {
        type: "button",
        class: "button primary",
        onclick: () => this.#create(),
      },
      "New token …",
    );
    this.element = h(
      "div",
      { class: "stack" },
      this.problem,
      section(
        "tokens",
        "Tokens",
        "With a token a program has some of your rights, for some days.",
        this.tokens,
        this.create,
      ),
      section(
        "receivers",
        "Who is told of orders",
        "Webhooks and mail get each order, and each change of one, in their order. Nothing is" +
          " lost while one of them is away.",
        this.receivers,
      ),
      this.mail.element,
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
    if (document.hidden && this.#shown.tokens) return;
    try {
      await this.shop.ready;
      const [{ tokens }, { receivers }] = await Promise.all([
        api("GET", "/tokens"),
        api("GET", "/receivers"),
      ]);
      this.problem.replaceChildren();
      this.#show("tokens", tokens);
      this.#show("receivers", receivers);
      await this.mail.load();
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.problem, errorNotice(error));
    }
  }

  /** Draw a table anew where it has changed: what is focused in it stays. */
  #show(name, rows) {
    const said = JSON.stringify(rows);
    if (said === this.#shown[name]) return;
    this.#shown[name] = said;
    fill(this[name], name === "tokens" ? this.#tokenTable(rows) : this.#receiverTable(rows));
  }

  // --- Tokens -------------------------------------------------------------------------

  #tokenTable(tokens) {
    if (!tokens.length) return h("p", { class: "card-pad muted" }, "No program has one.");
    return table(
      "Tokens",
      ["Name", "May", "Since", "Until", ""],
      tokens.map((token) => [
        h("span", { class: "mono wrap-anywhere" }, token.name),
        rightWords(token.rights),
        this.shop.when(token.created_at),
        this.shop.when(token.ends_at),
        h(
          "button",
          {
            type: "button",
            class: "button small",
            "aria-label": `Remove ${token.name}`,
            onclick: () => this.#remove(token.name),
          },
          "Remove …",
        ),
      ]),
    );
  }

  #create() {
    const days = new TextField("days", "Days that it lasts", {
      value: "365",
      inputmode: "numeric",
      missing: "A whole number of days.",
    });
    ask({
      title: "New token",
      fields: [
        new TextField("name", "Name of the program", {
          hint: "Letters, digits and . _ - such as accounting",
          spellcheck: "false",
          missing: "Give it a name: orders say by whom they were changed.",
          maxlength: 64,
        }),
        ...rightFields(GIVEN, ["orders"]),
        days,
      ],
      confirm: "Make the token",
      send: ({ name, days: text, ...ticked }, { key }) => {
        const rights = tickedRights(ticked);
        const count = wholeOf(text);
        if (!rights.length) throw new ApiError("bad_request", "Tick at least one right.");
        if (count === null || count < 1 || count > DAYS_MAX) {
          throw new ApiError(
            "bad_request",
            `It lasts a whole number of days, from 1 to ${integer(DAYS_MAX)}.`,
          );
        }
        return api("POST", "/tokens", { body: { name, rights, days: count }, key });
      },
      done: (answer) => this.#tell(answer),
    });
  }

  /** Show a token, once. */
  #tell({ name, token }) {
    this.#load();
    const field = h("input", {
      class: "input mono",
      readonly: true,
      value: token,
      "aria-label": `Token of ${name}`,
      onfocus: () => field.select(),
    });
    const done = h(
      "button",
      { type: "button", class: "button", onclick: () => dialog.close() },
      "I have it",
    );
    const copy = copyButton(token, "Copy", { class: "button primary" });
    const dialog = openDialog({
      title: `The token of ${name}`,
      body: [
        h("p", {}, "Copy it now: it is not shown again."),
        field,
        h(
          "p",
          { class: "hint" },
          "Programs send it as ",
          h("code", {}, "Authorization: Bearer TOKEN"),
          ". Whoever has it has these rights.",
        ),
      ],
      actions: [done, copy],
      onclose: () => this.create.focus(),
    });
    // A key pressed by mistake must not lose it.
    dialog.addEventListener("cancel", (event) => event.preventDefault());
    copy.focus();
  }

  #remove(name) {
    ask({
      title: `Remove the token of ${name}?`,
      says: "The program that has it is refused from then on.",
      confirm: "Remove",
      danger: true,
      send: (_, { key }) => api("DELETE", `/tokens/${encodeURIComponent(name)}`, { key }),
      done: () => {
        toast(`The token of ${name} is removed.`);
        this.create.focus();
        this.#load();
      },
    });
  }

  // --- Receivers ----------------------------------------------------------------------

  #receiverTable(receivers) {
    if (!receivers.length) {
      return h(
        "p",
        { class: "card-pad muted" },
        "Nobody. Webhooks and mail are set up in ",
        h("code", {}, "cartnet.ini"),
        ".",
      );
    }
    return table(
      "Receivers",
      ["Name", "Waiting", "State", ""],
      receivers.map((each) => [
        h("span", { class: "wrap-anywhere" }, each.name),
        integer(each.waiting),
        this.#receiverState(each),
        each.stopped
          ? h(
              "button",
              {
                type: "button",
                class: "button small",
                "aria-label": `Try ${each.name} again`,
                onclick: (event) => this.#resume(each.name, event.currentTarget),
              },
              "Try again",
            )
          : "",
      ]),
    );
  }

  #receiverState({
    stopped,
    failing_since: since,
    why,
    blocked = since !== null,
    deferred = 0,
    failed = 0,
  }) {
    const badge = (tone, text) => h("span", { class: `badge ${tone}` }, text);
    if (since === null && !failed) return badge("ok", "Works");
    return h(
      "div",
      { class: "stack-s wrap-anywhere" },
      h(
        "div",
        { class: "row-s" },
        blocked && (stopped ? badge("bad", "Stopped") : badge("warn", "Tried again and again")),
        deferred > 0 && badge("warn", `${plural(deferred, "mail")} delayed`),
        failed > 0 && badge("bad", `${plural(failed, "mail")} failed`),
      ),
      since !== null &&
        h("span", {}, `Since ${this.shop.when(since)}: `, h("bdi", {}, why ?? "no answer")),
    );
  }

  async #resume(name, button) {
    button.setAttribute("aria-busy", "true");
    try {
      const { receivers } = await api("POST", `/receivers/${encodeURIComponent(name)}/resume`, {
        key: newKey(),
      });
      this.#show("receivers", receivers);
      toast(`${name} is tried again.`);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      fill(this.problem, errorNotice(error));
    } finally {
      button.removeAttribute("aria-busy");
    }
  }
}
