// @ts-check
// The section of the Settings view for the menu in the shop's header.

import { CATEGORY_SEPARATOR, MENU_LINKS_MAX } from "../../../generated/constants.js";
import { h, icon } from "../../lib/dom.js";
import { FieldGroup, FieldList, fieldRow, reportEdit, SelectField } from "../fields.js";
import { TextField } from "../form_dialog.js";
import { loadCategories } from "./home_category_field.js";

/** @param {{ draft: any }} context */
export function menuSection({ draft }) {
  const target = new SelectField("", "New link to", []);
  const menu = new FieldList("menu", {
    addLabel: "Add link",
    removeLabel: "Remove link",
    createRow: (/** @type {Element} */ remove) => linkRow(menu, remove),
    newValue: () => target.value ?? {},
  });
  menu.buttons.prepend(target.element);
  menu.element.classList.add("menu-links");
  return {
    description: `Up to ${MENU_LINKS_MAX} links at the top of every page. On a phone, they fold behind a button.`,
    fields: [menu],
    content: menu.element,
    async opened() {
      const { paths } = await loadCategories().catch(() => ({ paths: [] })); // Typing still works.
      const choices = [
        [{ label: "All products", path: "/products" }],
        [{ label: "Offers", path: "/offers" }],
        ...paths.map((/** @type {string} */ path) => [categoryLink(path), path]),
        ...(draft.pages ?? []).map((/** @type {any} */ p) => [{ label: p.name, path: p.url }]),
      ].flatMap(([link, name = link.label]) => (link.path.startsWith("/") ? [[link, name]] : []));
      target.setChoices([...choices, [undefined, "Another address …"]]);
      target.input.selectedIndex = 0;
    },
    update() {
      menu.buttons.hidden = menu.rows.length >= MENU_LINKS_MAX;
    },
  };
}

/** @param {FieldList} menu @param {Element} remove */
function linkRow(menu, remove) {
  const fields = [new TextField("label", "Label", { missing: "Enter a label." }), new PathField()];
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
    const decode = (/** @type {string} */ text) => new URLSearchParams(`t=${text}`).get("t") ?? "";
    super.showValue(path.replace(/%20(?!$)|(%[89A-F][0-9A-F])+/g, decode));
  }
}

function categoryLink(/** @type {string} */ path) {
  const levels = path.split(CATEGORY_SEPARATOR);
  return { label: levels.at(-1), path: `/categories/${levels.map(encodeURIComponent).join("/")}` };
}
