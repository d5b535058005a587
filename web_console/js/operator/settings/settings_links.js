// @ts-check
// The sections of the Settings view for the menu in the shop's header, and for its footer.

import {
  CATEGORY_SEPARATOR,
  MENU_LINKS_MAX,
  SOCIAL_LINKS_MAX,
} from "../../../generated/constants.js";
import { h, icon, setText } from "../../lib/dom.js";
import { gettext, inLanguage } from "../../lib/i18n.js";
import { categoryUrl } from "../arranging/category_redirects.js";
import { FieldGroup, FieldList, fieldRow, reportEdit, SelectField } from "../widgets/fields.js";
import { TextField } from "../widgets/form_dialog.js";
import { loadCategories } from "./home_category_field.js";
import { linkField } from "./settings_checkout.js";

/**
 * @typedef {Api.MenuLink & { name?: string }} Target a page that the menu can link to
 * @typedef {{ pages: Target[], hasAllCategories: boolean }} Targets
 */

const OTHER = "other";
const GONE = "This category has no visible products, so customers do not see the link.";

export function footerSection() {
  const contact = new TextField("footer_contact", "Contact details", {
    lines: 2,
    hint: "Your email address, and on a new line your phone number, such as +49 30 123456.",
  });
  const text = new TextField("footer", "Footer text", {
    lines: 2,
    hint: "Anything else, such as your opening hours. Emails show it too.",
  });
  const links = new FieldList("social_links", {
    addLabel: "Add social link",
    removeLabel: "Remove social link",
    createRow(/** @type {Element} */ remove) {
      const fields = [
        new TextField("name", "Social network", { missing: "Enter a name, such as Instagram." }),
        linkField("url", "Link to your profile", {
          missing: "Enter the profile's address.",
          onchange: addScheme,
        }),
      ];
      return new FieldGroup(fields, h("div", { class: "removable" }, fieldRow(...fields), remove));
    },
  });
  return {
    description: "At the bottom of every page, with your address and your legal pages.",
    fields: [contact, text, links],
    content: [contact.element, text.element, links.element],
    update() {
      links.buttons.hidden = links.rows.length >= SOCIAL_LINKS_MAX;
    },
  };
}

/** Complete a typed address such as instagram.com/greta. */
function addScheme(/** @type {{ target: HTMLInputElement }} */ { target: input }) {
  input.value = input.value.trim().replace(/^[\w-]+(\.[\w-]+)+(\/|$)/, "https://$&");
  reportEdit(input);
}

/** @param {{ draft: Partial<Api.Settings> }} context */
export function menuSection({ draft }) {
  /** @type {Targets} */
  const targets = { pages: [], hasAllCategories: false };
  const menu = new FieldList("menu", {
    addLabel: "Add link",
    removeLabel: "Remove link",
    createRow: (/** @type {Element} */ remove) => linkRow(menu, targets, remove),
  });
  menu.element.classList.add("menu-links");
  return {
    description: `Up to ${MENU_LINKS_MAX} links at the top of every page. On a phone, they fold behind a button.`,
    fields: [menu],
    content: menu.element,
    async opened() {
      const none = { paths: [], isComplete: false }; // Typing an address still works.
      const { paths, isComplete } = await loadCategories().catch(() => none);
      const lists = await inLanguage(draft.language ?? "en", listTargets).catch(listTargets);
      targets.hasAllCategories = isComplete;
      targets.pages = [
        ...lists,
        ...paths.map(categoryTarget),
        ...(draft.pages ?? []).map(({ name, url }) => ({ label: name, path: url })),
      ].filter(({ path }) => path.startsWith("/"));
      for (const row of menu.rows) row.find(["path"]).showTarget();
    },
    update() {
      menu.buttons.hidden = menu.rows.length >= MENU_LINKS_MAX;
    },
  };
}

/** @param {FieldList} menu @param {Targets} targets @param {Element} remove */
function linkRow(menu, targets, remove) {
  const label = new TextField("label", "Label", { missing: "Enter a label." });
  const fields = [new TargetField(targets, label), label];
  function onclick() {
    const index = menu.rows.indexOf(row);
    const [previous] = menu.rows.splice(index - 1, 2, row, menu.rows[index - 1]);
    element.after(previous.element);
    if (index === 1) fields[0].input.focus(); // The first row's button is hidden.
    reportEdit(element);
  }
  const button = { type: "button", class: "button quiet icon-only move-up", onclick };
  const up = h("button", { ...button, "aria-label": "Move up", title: "Move up" }, icon("back"));
  const element = h("div", { class: "removable" }, fieldRow(...fields), up, remove);
  const row = new FieldGroup(fields, element);
  return row;
}

/** A list of the shop's pages, with a field for any other address. Its value is a path. */
class TargetField {
  name = "path";
  missing = "Choose a page.";
  #picker = new SelectField("", "Links to", [], { missing: this.missing });
  #address = new PathField();
  input = this.#picker.input;
  element = h("div", { class: "field" }, this.#picker.element, this.#address.element);

  /** @param {Targets} targets @param {TextField} label follows the page, unless it was edited */
  constructor(targets, label) {
    this.targets = targets;
    this.input.addEventListener("input", () => {
      const isEdited = label.value && label.value !== this.#page?.label;
      const isOther = this.#picker.value === OTHER;
      this.#address.showValue(isOther ? "" : this.#picker.value);
      this.showTarget(isOther);
      if (!isEdited) label.showValue(this.#page?.label);
    });
  }

  get value() {
    return this.#address.value;
  }

  get #page() {
    return this.targets.pages.find(({ path }) => decode(path) === decode(this.value));
  }

  get #activeField() {
    return this.#address.element.hidden ? this.#picker : this.#address;
  }

  read() {
    return this.#activeField.read() && this.value;
  }

  showError(/** @type {string | null} */ text) {
    this.#activeField.showError(text);
  }

  showValue(path = "") {
    this.#address.showValue(path);
    this.showTarget();
  }

  /** Select the page that the address leads to, or else show the address itself. */
  showTarget(isOther = false) {
    const { pages, hasAllCategories } = this.targets;
    const choices = pages.map(({ path, label, name = label }) => [path, name]);
    const levels = this.value?.match(/^\/categories\/([^?#]*[^?#/])$/)?.[1].split("/");
    const isGone = levels && hasAllCategories && !this.#page;
    if (isGone) choices.push([this.value, levels.map(decode).join(CATEGORY_SEPARATOR)]);
    const listed = isGone ? this.value : this.#page?.path;
    this.#picker.setChoices([[undefined, "Choose …"], ...choices, [OTHER, "Another address …"]]);
    this.#picker.showValue(listed ?? (isOther || this.value ? OTHER : undefined));
    this.#address.element.hidden = this.#picker.value !== OTHER;
    setText(this.#picker.element.querySelector(".hint"), isGone ? GONE : "");
  }
}

/** A percent-encoded path of this shop. Spaces and accents are shown as they are. */
class PathField extends TextField {
  constructor() {
    const error = "Enter an address in this shop, such as /search?q=gift.";
    super("path", "Address", { check: () => !/^\/(?![/\\])/.test(this.value ?? "") && error });
  }

  get value() {
    return super.value?.replace(`${location.origin}/`, "/").replace(/[^!-~]+/g, encodeURIComponent);
  }

  showValue(path = "") {
    super.showValue(path.replace(/%20(?!$)|(%[89A-F][0-9A-F])+/g, decode));
  }
}

/** Decode percent-encoded text. Unlike `decodeURIComponent`, this accepts any text. */
function decode(text = "") {
  const escaped = text.replace(/[&+]/g, encodeURIComponent);
  return new URLSearchParams(`t=${escaped}`).get("t") ?? "";
}

function listTargets() {
  return [
    { name: "All products", label: gettext("All products"), path: "/products" },
    { name: "Offers", label: gettext("Offers"), path: "/offers" },
  ];
}

function categoryTarget(/** @type {string} */ name) {
  const levels = name.split(CATEGORY_SEPARATOR);
  return { label: levels[levels.length - 1], name, path: categoryUrl(name) };
}
