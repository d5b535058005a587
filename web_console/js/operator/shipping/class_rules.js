// @ts-check
// A shipping method's rules for shipping classes. The API has four lists, and the form has one.

import { METHOD_CLASSES_MAX } from "../../../generated/constants.js";
import { h, setText } from "../../lib/dom.js";
import { fitsClasses } from "../../lib/shipping_rules.js";
import { FieldGroup, FieldList, fieldRow, moneyField, SelectField } from "../widgets/fields.js";

/**
 * @typedef {Api.ShippingMethod} Method
 * @typedef {keyof typeof KINDS} Kind
 * @typedef {{ kind: Kind, class: string, amount?: number }} Rule
 */

const SURCHARGE_HINT =
  "It is charged even if shipping is free. Customers see one price for shipping, and only the checkout names the products that cost extra.";

/** The label and the explanation of each kind of rule. */
const KINDS = {
  excluded_classes: ["Never carries", "It is not offered if the cart has such a product."],
  only_classes: [
    "Carries only",
    "It is not offered if the cart has anything else. This suits a letter.",
  ],
  required_classes: [
    "Only for carts with",
    "It is offered only if the cart has such a product, and takes the others along. This suits freight.",
  ],
  per_order: [
    "Costs extra per order",
    `Only the highest such charge in a cart counts. ${SURCHARGE_HINT}`,
  ],
  per_unit: ["Costs extra per unit", SURCHARGE_HINT],
};
const LISTS = /** @type {const} */ (["excluded_classes", "only_classes", "required_classes"]);

/** Return the rules of a method as one list. @returns {Rule[]} */
export function rulesOf(/** @type {Partial<Method>} */ method) {
  return [
    ...LISTS.flatMap((kind) => (method[kind] ?? []).map((name) => ({ kind, class: name }))),
    ...(method.surcharges ?? []).map(({ per_unit: isPerUnit, ...surcharge }) => ({
      kind: /** @type {Kind} */ (isPerUnit ? "per_unit" : "per_order"),
      ...surcharge,
    })),
  ];
}

/** Return the API's four lists for some rules. */
export function listsFor(/** @type {Rule[]} */ rules = []) {
  const classesOf = (/** @type {Kind} */ kind) =>
    rules.filter((rule) => rule.kind === kind).map((rule) => rule.class);
  return {
    ...Object.fromEntries(LISTS.map((kind) => [kind, classesOf(kind)])),
    surcharges: rules
      .filter(({ kind }) => isSurcharge(kind))
      .map(({ kind, ...surcharge }) => ({ ...surcharge, per_unit: kind === "per_unit" })),
  };
}

function isSurcharge(/** @type {Kind} */ kind) {
  return kind === "per_order" || kind === "per_unit";
}

/** Return the classes that the rules of some methods name. */
export function namedClasses(/** @type {Method[]} */ methods) {
  return [...new Set(methods.flatMap(rulesOf).map((rule) => rule.class))];
}

/** Return a cart's line for products of a class, or for those without one. */
export function lineOf(/** @type {string | undefined} */ name, quantity = 1) {
  return { item: { shipping_class: name }, quantity };
}

/**
 * Return whether a method carries a class in some cart, if only together with a required class.
 * @param {Partial<Method>} method @param {string | undefined} name
 */
export function mayCarry(method, name) {
  return fitsClasses({ ...method, required_classes: [] }, [lineOf(name)]);
}

/**
 * Return whether no delivery carries a class, and one has a rule against it. A letter that
 * carries only cards says nothing about the other classes.
 * @param {Method[]} methods @param {string} name
 */
export function isMeantForPickup(methods, name) {
  const deliveries = methods.filter(({ pickup }) => !pickup);
  return (
    deliveries.some((each) => each.excluded_classes?.includes(name)) &&
    !deliveries.some((each) => mayCarry(each, name))
  );
}

/** The rules of one method. A shop without classes does not see the field. */
export class ClassRulesField extends FieldList {
  /** @type {string[]} The classes that products have. */
  classes = [];

  /** @param {Partial<Api.Settings>} draft gives the currency */
  constructor(draft) {
    super("rules", {
      addLabel: "Add class rule",
      removeLabel: "Remove class rule",
      createRow: (/** @type {Element} */ remove) => new RuleRow(this, draft, remove),
      newValue: () => ({ kind: "excluded_classes", class: this.classes[0] }),
    });
    this.element.classList.add("class-rules");
  }

  /** @param {Rule[]} rules */
  showValue(rules = []) {
    super.showValue(rules);
  }

  /** @param {string[]} classes those that products have @param {boolean} isPickup */
  update(classes, isPickup) {
    this.classes = classes;
    this.element.hidden = isPickup || (classes.length === 0 && this.rows.length === 0);
    this.list.hidden = this.rows.length === 0;
    this.buttons.hidden = classes.length === 0;
    for (const row of this.rows) row.update();
  }

  /** Add a rule against a class, unless the method cannot carry it in any cart. */
  exclude(/** @type {string} */ name) {
    const lists = /** @type {Partial<Method>} */ (listsFor(this.value));
    if (mayCarry(lists, name)) this.add([{ kind: "excluded_classes", class: name }]);
  }
}

class RuleRow extends FieldGroup {
  /** @param {ClassRulesField} list @param {Partial<Api.Settings>} draft @param {Element} remove */
  constructor(list, draft, remove) {
    const kinds = Object.entries(KINDS).map(([kind, [label]]) => [kind, label]);
    const kind = new SelectField("kind", "This method", kinds);
    const name = new SelectField("class", "Shipping class", [], { check: () => this.#findError() });
    const amount = moneyField("amount", "Extra charge", draft, {
      min: 1,
      missing: "Enter an amount.",
    });
    const hint = h("p", { class: "hint", id: `${kind.input.id}-explanation` });
    kind.input.setAttribute("aria-describedby", hint.id);
    kind.input.addEventListener("input", () => name.showError(null));
    const content = h("div", { class: "stack-s" }, fieldRow(kind, name, amount), hint);
    super([kind, name, amount], h("div", { class: "removable" }, content, remove));
    this.list = list;
    this.kind = kind;
    this.className = name;
    this.amount = amount;
    this.hint = hint;
  }

  /** @param {Rule} rule */
  showValue(rule) {
    super.showValue(rule);
    this.update();
  }

  update() {
    const [kind, name] = [/** @type {Kind} */ (this.kind.value), this.className.value];
    const { classes } = this.list;
    const choices = classes.includes(name) ? classes : [...classes, name];
    this.className.setChoices(choices.map((each) => [each, each]));
    this.amount.element.hidden = !isSurcharge(kind);
    setText(this.hint, KINDS[kind][1]);
  }

  /** Return the reason why this rule cannot follow the earlier ones, or null. */
  #findError() {
    const { kind, class: name } = /** @type {Rule} */ (this.value);
    /** @type {Rule[]} */
    const earlier = this.list.value.slice(0, this.list.rows.indexOf(this));
    if (earlier.some((rule) => rule.kind === kind && rule.class === name))
      return "This method has such a rule already. Remove one of them.";
    const opposes = (/** @type {Rule} */ rule) =>
      rule.class === name &&
      !isSurcharge(rule.kind) &&
      [rule.kind, kind].includes("excluded_classes");
    if (!isSurcharge(kind) && earlier.some(opposes))
      return "This contradicts another rule for this class. Remove one of them.";
    const inList = earlier.filter((rule) =>
      isSurcharge(kind) ? isSurcharge(rule.kind) : rule.kind === kind,
    );
    return inList.length < METHOD_CLASSES_MAX
      ? null
      : `A method can have at most ${METHOD_CLASSES_MAX} rules of this kind.`;
  }
}
