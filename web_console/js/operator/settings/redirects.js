// The Redirects view: uploads, lists, downloads and removes the redirects from an old shop.

import { REDIRECT_FILE_BYTES_MAX, REDIRECTS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h, setChildren, setText } from "../../lib/dom.js";
import { downloadFile } from "../../lib/download.js";
import { formatInteger, plural } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { DropZone } from "../widgets/drop_zone.js";
import { EncodingChoice } from "../widgets/encodings.js";
import { showErrorIn, showReadErrorIn } from "../widgets/error_notice.js";
import { openFormDialog } from "../widgets/form_dialog.js";
import { formatBytes } from "../widgets/numbers.js";
import { attempt, beforeWrite, RequestSequence, Submission } from "../widgets/requests.js";
import { searchField, table } from "../widgets/sections.js";
import { FILE_TYPES } from "../widgets/upload.js";
import { addressText, readable, redirectReport } from "./redirects_report.js";

const SEARCH_DELAY_MS = 250;

/** The Redirects view. */
export class Redirects {
  title = "Redirects";
  #shown = [];
  #next = null;
  #total = 0;
  #loads = new RequestSequence();
  #timer = 0;
  #submission = new Submission();
  #file = null;
  #encoding = new EncodingChoice(this.#run.bind(this), () => this.#check());

  constructor() {
    this.actions = [
      button("Download", () =>
        attempt(() => downloadFile("/redirects.csv"), showReadErrorIn(this.problem)),
      ),
      button("Remove all …", () => this.#removeAll()),
    ];
    this.zone = new DropZone({
      accept: FILE_TYPES,
      label: "Choose a file",
      onFiles: ([file]) => this.#run(this.zone.button, () => this.#open(file)),
      children: [instructions()],
    });
    this.otherSites = h("input", { type: "checkbox" });
    this.problem = h("div", { role: "alert" });
    this.report = h("div", { class: "stack", tabindex: -1, hidden: true });
    this.search = searchField("Search addresses", () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#load(), SEARCH_DELAY_MS);
    });
    this.list = h("div", {});
    this.card = h(
      "div",
      { class: "card list", hidden: true },
      h("div", { class: "list-tools" }, this.search),
      this.list,
    );
    this.count = h("p", { class: "muted small", role: "status" }, "Loading redirects …");
    this.more = button("Show more", () => this.#load(this.#next));
    this.element = h(
      "div",
      { class: "stack" },
      h("label", { class: "check" }, this.otherSites, "Allow the file to redirect to other sites"),
      this.zone.element,
      this.problem,
      this.#encoding.element,
      this.report,
      this.card,
      h("div", { class: "row-s" }, this.more, this.count),
    );
  }

  draw() {}

  opened() {
    this.#load();
  }

  stop() {
    clearTimeout(this.#timer);
  }

  /** Show the first page of the list, or append the page that follows the source `after`. */
  #load(after = null) {
    const isOutdated = this.#loads.start();
    const search = this.search.value.trim();
    const query = new URLSearchParams({ ...(search && { search }), ...(after && { after }) });
    return attempt(async () => {
      const { redirects, next, total } = await api("GET", `/redirects?${query}`);
      if (isOutdated()) return;
      this.#shown = after ? [...this.#shown, ...redirects] : redirects;
      this.#next = next;
      this.#total = total;
      this.#drawList();
      if (after) this.list.querySelectorAll("a")[this.#shown.length - redirects.length]?.focus();
    }, showReadErrorIn(this.problem));
  }

  #drawList() {
    const isEmpty = this.#total === 0;
    for (const element of [this.card, ...this.actions]) element.hidden = isEmpty;
    if (isEmpty) this.search.value = "";
    this.more.hidden = this.#next === null;
    const { length } = this.#shown;
    const part = length < this.#total ? `${formatInteger(length)} of ` : "";
    setText(this.count, isEmpty ? "No redirects yet." : part + plural(this.#total, "redirect"));
    const rows = this.#shown.map(({ source, target }) => [
      addressText(source),
      h("a", { href: target, target: "_blank" }, addressText(target)),
      button("Remove …", () => this.#remove(source), {
        class: "button small",
        "aria-label": `Remove ${readable(source)}`,
      }),
    ]);
    setChildren(
      this.list,
      length
        ? table("Redirects", ["Old address", "New address", ""], rows)
        : h("div", { class: "empty" }, h("p", {}, "No redirects match your search.")),
    );
  }

  /** Run one step of an upload at a time, and show its error. */
  async #run(control, action) {
    if (this.#submission.isBusy) return;
    this.problem.replaceChildren();
    this.report.hidden = true;
    await this.#submission.run(control, action, showErrorIn(this.problem));
    await this.#load();
  }

  async #open(file) {
    this.#encoding.reset();
    if (file.size > REDIRECT_FILE_BYTES_MAX) {
      const limit = formatBytes(REDIRECT_FILE_BYTES_MAX);
      throw new ApiError("too_large", `The file is larger than ${limit}. Split it into parts.`);
    }
    this.#file = file;
    return this.#check();
  }

  /** Store the file, but ask first if its encoding is a guess: wrong addresses would remain. */
  async #check() {
    const { encoding } = await beforeWrite(this.#send(true));
    if (!encoding) return this.#store();
    const save = button("Save the redirects", () => this.#run(save, () => this.#store()), {
      class: "button primary",
    });
    this.#showReport(h("p", {}, "Nothing has changed yet."), h("div", {}, save));
  }

  async #store() {
    this.#showReport(redirectReport(this.#file.name, await this.#send(false)));
  }

  #send(check) {
    const path = `/redirects.csv?check=${check}&other_sites=${this.otherSites.checked}`;
    // Drop the file's MIME type, because browsers report many different ones for spreadsheets.
    return this.#encoding.upload(path, new Blob([this.#file]));
  }

  #showReport(...children) {
    setChildren(this.report, ...children);
    this.report.hidden = false;
    this.report.focus();
  }

  #remove(source) {
    openFormDialog({
      title: "Remove this redirect?",
      description: ["Visitors to ", addressText(source), " will no longer be sent on."],
      confirmLabel: "Remove",
      danger: true,
      send: (_, { key }) => api("POST", "/redirects/remove", { body: { source }, key }),
      showRefusal: this.#reload,
      done: () => this.#removed("Redirect removed."),
    });
  }

  #removeAll() {
    const confirmed = this.#total;
    openFormDialog({
      title: `Remove ${plural(confirmed, "redirect")}?`,
      description: "Download them first if you may need them again.",
      confirmLabel: "Remove all",
      danger: true,
      send: async () => {
        let { total } = await api("GET", "/redirects");
        if (total > confirmed) {
          const advice = "Cancel, and check the list.";
          throw new ApiError("conflict", `More redirects have been added meanwhile. ${advice}`);
        }
        while (total > 0) ({ total } = await api("POST", "/redirects/clear", { body: {} }));
      },
      showRefusal: this.#reload,
      done: () => this.#removed("All redirects removed."),
    });
  }

  /** After a failed removal the list may be out of date. The dialog shows the error itself. */
  #reload = () => {
    this.#load();
    return false;
  };

  async #removed(message) {
    toast(message);
    this.problem.replaceChildren();
    this.report.hidden = true;
    this.#encoding.reset();
    await this.#load();
    (this.card.hidden ? this.zone.button : this.search).focus();
  }
}

function button(label, onclick, properties = { hidden: true }) {
  return h("button", { type: "button", class: "button", onclick, ...properties }, label);
}

function instructions() {
  return h(
    "div",
    {},
    h("p", { class: "title" }, "Drop a spreadsheet with two columns here"),
    h(
      "p",
      { class: "muted" },
      "Put the old address first, such as /about-us, and the new one second, such as " +
        "/pages/about. Shopify’s export of redirects works as it is. You can have " +
        `${formatInteger(REDIRECTS_MAX)} redirects.`,
    ),
    h(
      "p",
      { class: "muted small" },
      "Products need no redirect if their import from Shopify or WooCommerce had their " +
        "handle or slug. For their former slugs, drop WordPress’s own export here.",
    ),
  );
}
