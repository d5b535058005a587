// One page of the Settings tab: a form that saves those of its settings which were edited.

import { ApiError, api } from "../../lib/api.js";
import { confirmDialog } from "../../lib/dialog.js";
import { h, isRendered, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { toast } from "../../lib/toast.js";
import { errorNotice, warningNotice } from "../widgets/error_notice.js";
import { areValid, findField } from "../widgets/fields.js";
import { showFieldError } from "../widgets/form_dialog.js";
import { IdempotencyKeys } from "../widgets/idempotency.js";
import { loadCountries } from "../widgets/place_fields.js";
import { Submission } from "../widgets/requests.js";
import { mergeNotice, PendingEdit, readDraft } from "./pending_edit.js";
import { findLabels, indexPages } from "./settings_menu.js";
import { disputedValues } from "./shop_section_notice.js";

const toJson = (value) => JSON.stringify(value ?? (value === null ? "invalid" : null));

/**
 * The view of one section of the settings.
 *
 * A section is a function that takes `{ countries, draft, shop, account }`, where `draft` has the
 * current value of each of its fields, and the saved value of every other setting. It returns
 * `description`, `content`, and `fields` that are named after their settings. It may also return
 * `opened()`, which runs whenever the view is opened; `update(saved)`, which runs after every edit;
 * `complete(changes, saved)`, which returns further settings to save; `alsoSaves`, the names of those
 * that have no field; `beforeSave(saved)` and `afterSave()`, which store anything that is not a
 * setting; and `below`, an element to show under the form.
 */
export class SettingsPage {
  #saved = null; // The settings as the server last returned them.
  #section = null;
  #fields = [];
  #unedited = new Map(); // Each field's value as JSON, as it is without the user's edits.
  #bases = new Map(); // The same as `readDraft` returns it, for a merge with another's edits.
  #idempotency = new IdempotencyKeys();
  #unconfirmed = null; // The last request to save, if it is unknown whether it took effect.
  #refused = null; // The field that the server last refused.
  #submission = new Submission();

  constructor(shop, account, { title, section }) {
    Object.assign(this, { shop, account, title, createSection: section });
    this.element = h("div", {}, h("p", { class: "muted", role: "status" }, "Loading settings …"));
  }

  get unsaved() {
    return this.#unconfirmed !== null || this.#editedFields().length > 0;
  }

  draw() {}

  async opened(query) {
    const before = this.#saved;
    const isBuilt = before !== null;
    try {
      const [settings, countries] = await Promise.all([
        api("GET", "/settings"),
        isBuilt ? null : loadCountries(),
        this.shop.ready,
      ]);
      // If they affect the edits, keep the old version, so that saving reports the conflict.
      if (this.#saved !== before || (this.unsaved && this.#isAffectedBy(settings))) return;
      if (!isBuilt) this.#build(countries);
      this.#merge(settings, isBuilt ? this.#editedFields() : []);
      this.#section.opened?.();
      this.#goTo(query.get("field"));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      const retry = h(
        "button",
        { type: "button", class: "button", onclick: () => this.opened(query) },
        "Try again",
      );
      if (this.#saved === null)
        setChildren(
          this.element,
          h(
            "div",
            { class: "stack", role: "alert" },
            errorNotice(error, { read: true }),
            h("div", {}, retry),
          ),
        );
    }
  }

  #build(countries) {
    const get = (_, name) => {
      const field = this.#fields.find((each) => each.name === name);
      return field ? field.value : (this.#saved?.[name] ?? undefined);
    };
    this.draft = new Proxy({}, { get });
    const { draft, shop, account } = this;
    this.#section = this.createSection({ countries, draft, shop, account });
    const { description, content, fields } = this.#section;
    this.#fields = fields;
    this.shop.subscribe(() => this.#update());
    this.problem = h("div", { role: "alert" });
    this.status = h("p", { class: "muted small grow", role: "status" });
    this.save = h("button", { type: "submit", class: "button primary" }, "Save");
    this.discard = h(
      "button",
      { type: "button", class: "button", onclick: () => this.#discard() },
      "Discard",
    );
    this.form = h(
      "form",
      {
        novalidate: true,
        class: "card settings",
        oninput: () => this.#update(),
        onsubmit: (event) => {
          event.preventDefault();
          this.#submit();
        },
      },
      h(
        "section",
        { class: "card-pad stack", "aria-label": this.title },
        h("p", { class: "muted" }, description),
        content,
      ),
      fields.length > 0 &&
        h("div", { class: "dock" }, this.problem, this.status, this.discard, this.save),
    );
    setChildren(this.element, h("div", { class: "stack" }, this.form, this.#section.below));
  }

  /** Focus the field that has a label, if there is one. */
  #goTo(label) {
    const labels = findLabels(this.form);
    const named = labels.filter((each) => each.textContent === label);
    // A hidden field follows the switch that shows it.
    const found =
      named.find(isRendered) ??
      (named[0] && labels.slice(0, labels.indexOf(named[0])).findLast(isRendered));
    found?.scrollIntoView({ block: "center" });
    (
      found?.control ?? found?.parentElement.querySelector("input:not([type=file]), button")
    )?.focus();
  }

  /** Return whether newer settings may change this page's own, or the meaning of its amounts. */
  #isAffectedBy(settings) {
    const { alsoSaves = [] } = this.#section;
    const money = this.form.querySelector(".unit.currency") ? ["currency", "decimals"] : [];
    const watched = [...money, ...alsoSaves].map((name) => ({ name }));
    return [...this.#fields, ...watched].some((field) => differs(field, settings, this.#saved));
  }

  /** Return the fields to save. A hidden field counts only if it has been cleared. */
  #editedFields() {
    return this.#fields.filter(
      (field) =>
        toJson(field.value) !== this.#unedited.get(field) &&
        (!field.element.hidden || field.value === undefined),
    );
  }

  /** Show `settings` in all fields except those in `kept`. */
  #merge(settings, kept = []) {
    const before = this.#saved;
    this.#saved = settings; // The fields for amounts read the currency through `draft`.
    const shown = this.#fields.filter((field) => !kept.includes(field));
    for (const field of shown) {
      field.showValue(settings[field.name], settings);
      this.#markUnedited(field);
    }
    this.#section.update?.(settings); // A row's value depends on which of its fields are hidden.
    for (const field of shown) if (field.rows) this.#markUnedited(field);
    for (const field of kept) if (differs(field, settings, before)) this.#unedited.delete(field);
    this.#update();
  }

  #markUnedited(field) {
    this.#unedited.set(field, toJson(field.value));
    this.#bases.set(field, readDraft(field));
  }

  /** Show someone else's `settings` together with the edits, and report what became of these. */
  #rebase(settings) {
    const edited = this.#editedFields();
    const contested = edited.filter((field) => differs(field, settings, this.#saved));
    const edits = contested
      .filter((field) => !field.isDerived)
      .map((field) => new PendingEdit(field, this.#bases.get(field)));
    const kept = edited.filter((field) => !contested.includes(field));
    this.#merge(settings, kept);
    const conflicts = new Map(edits.map((edit) => [edit.field, edit.restore(settings)]));
    this.#update();
    const dropped = edited.filter(({ element, value }) => element.hidden && value !== undefined);
    for (const field of dropped) conflicts.delete(field);
    if (this.unsaved || dropped.length)
      setChildren(this.problem, mergeNotice([...conflicts.values()].flat(), dropped));
    else toast("These changes have been saved already.");
  }

  #update() {
    this.#section.update?.(this.#saved);
    for (const unit of this.form.querySelectorAll(".unit.currency"))
      setText(unit, this.draft.currency ?? "");
    const { unsaved } = this;
    setText(this.status, unsaved ? "Unsaved changes" : "No unsaved changes");
    this.discard.hidden = !unsaved;
    setAttribute(this.save, "aria-disabled", !unsaved && "true");
  }

  async #discard() {
    const confirmed = await confirmDialog({
      title: "Discard your changes?",
      text: "The form goes back to the saved settings.",
      confirmLabel: "Discard",
      cancelLabel: "Continue editing",
      danger: true,
    });
    if (!confirmed) return;
    this.problem.replaceChildren();
    const mayBeOutdated = this.#unconfirmed !== null;
    this.#unconfirmed = null;
    this.#merge(this.#saved);
    this.save.focus();
    if (mayBeOutdated) await this.opened(new URLSearchParams());
  }

  async #submit(isRepeat = false) {
    if (this.#submission.isBusy || !this.unsaved) return;
    this.problem.replaceChildren();
    this.#refused?.showError(null);
    if (!this.#checkEdits()) return;
    let mayRepeat = false;
    const send = () => this.#send();
    await this.#submission.run(this.save, send, async (error) => {
      this.#idempotency.recordFailure(error);
      this.#update();
      mayRepeat = await this.#explain(error, isRepeat);
    });
    if (mayRepeat) await this.#submit(true);
  }

  /** Return whether the edits are valid. If they are not, show the errors. */
  #checkEdits() {
    const isValid = areValid(this.#editedFields().filter(({ element }) => !element.hidden));
    if (!isValid) this.#focusError();
    return isValid;
  }

  async #send() {
    if (this.#unconfirmed && !(await this.#findOutcome())) return;
    if (this.unsaved) {
      if (!this.#checkEdits()) return;
      const request = this.#createRequest();
      await this.#section.beforeSave?.(this.#saved);
      if (!(await this.#patch(request))) return;
    }
    toast("Settings saved.");
  }

  /**
   * Find out whether the unconfirmed request took effect, so that it is not taken for someone
   * else's change. Resolves to whether saving can continue.
   */
  async #findOutcome() {
    const request = this.#unconfirmed;
    const { version } = await api("GET", "/settings");
    try {
      // Once it is outdated, the request can only return the outcome that is stored with its key.
      if (version !== request.body.expected_version) return await this.#patch(request);
    } catch (error) {
      if (error.details?.version === undefined) throw error;
    }
    this.#unconfirmed = null;
    this.#update();
    return true;
  }

  /** Return the request that saves the edits, with what the fields hold at this moment. */
  #createRequest() {
    const edited = this.#editedFields();
    const entered = Object.fromEntries(edited.map(({ name, value }) => [name, value ?? null]));
    const body = {
      ...disputedValues(this.#saved),
      ...entered,
      ...this.#section.complete?.(entered, this.#saved),
      expected_version: this.#saved.version,
    };
    const sent = new Map(this.#fields.map((field) => [field, toJson(field.value)]));
    const bases = new Map(this.#fields.map((field) => [field, readDraft(field)]));
    return { body, key: this.#idempotency.keyFor(body).key, sent, bases };
  }

  /** Send a request. Resolves to false if newer edits had to be merged with someone else's. */
  async #patch(request) {
    const { body, key, sent, bases } = request;
    const settings = await api("PATCH", "/settings", { body, key }).catch((error) => {
      if (error.outcomeUnknown) this.#unconfirmed = request;
      else if (!error.isTransient) this.#unconfirmed = null;
      throw error;
    });
    this.#unconfirmed = null;
    try {
      await this.#section.afterSave?.();
    } catch (error) {
      this.#saved = settings; // The edits stay unsaved, and the next attempt needs this version.
      this.shop.applySettings(settings);
      throw error;
    }
    this.#unedited = sent; // Keep what has been typed since.
    this.#bases = bases;
    // A repeated request returns the latest settings, which someone else may have saved.
    const needsMerge = this.unsaved && settings.version > body.expected_version + 1;
    if (needsMerge) this.#rebase(settings);
    else this.#merge(settings, this.#editedFields());
    this.shop.applySettings(settings);
    return !needsMerge;
  }

  /** Show why saving failed. Resolves to true instead if only another page was saved meanwhile. */
  async #explain(error, isRepeat) {
    if (error.code === "too_large") {
      const advice = "Shorten the texts on this page, or remove some entries, and save again.";
      setChildren(this.problem, warningNotice("Not saved: this is too much text", advice));
      return false;
    }
    const path = error.details.field?.split(".") ?? [];
    const field = findField(this.#fields, path);
    if (field && !field.element.closest("[hidden]")) {
      this.#refused = field;
      showFieldError(field, error);
      this.#focusError();
      return false;
    }
    const settings = error.code === "conflict" && (await api("GET", "/settings").catch(() => null));
    if (!settings || settings.version === this.#saved.version) {
      const other = indexPages().find(({ settings }) => settings.includes(path[0]));
      const notice = errorNotice(error);
      if (other && other.title !== this.title)
        notice.lastChild.append(
          h("a", { class: "button small", href: other.href }, `Open ${other.title}`),
        );
      setChildren(this.problem, notice);
      return false;
    }
    if (!this.#checkEdits()) return false; // A merge would lose an invalid entry typed meanwhile.
    const mayRepeat = !isRepeat && !this.#isAffectedBy(settings);
    this.#rebase(settings);
    this.shop.applySettings(settings);
    return mayRepeat;
  }

  #focusError() {
    const inputs = [...this.form.querySelectorAll("[aria-invalid]")];
    const input = inputs.find((each) => !each.closest("[hidden]"));
    input.scrollIntoView({ block: "center" });
    input.focus({ preventScroll: true });
    setText(this.status, "Not saved. Correct the marked fields.");
  }
}

function differs({ name }, settings, others) {
  return JSON.stringify(settings[name]) !== JSON.stringify(others[name]);
}
