// The form with which a customer withdraws from a contract. It needs no login.
//
// Article 11a of Directive 2011/83/EU prescribes the labels of the link and of the submit button.

import { CONTACT_CHARACTERS_MAX, NOTE_CHARACTERS_MAX } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { formatDeadline } from "../../lib/format.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { EMAIL_INPUT, normaliseEmail } from "../../lib/input.js";
import { emailError, INVALID_EMAIL } from "../accounts/credentials.js";
import { withRetry } from "../accounts/session.js";
import { heading } from "../components.js";
import { errorText } from "../error_texts.js";
import { field, textOf } from "../field.js";
import { createForm } from "../form.js";

const DECLARATION = gettext("I hereby withdraw from the following contract.");
const LABELS = {
  contract: gettext("Order number or contract"),
  text: gettext("Items or message"),
  name: gettext("Name"),
  email: gettext("Email address"),
};

/** Create the view for /withdraw. With `#order=ID&key=KEY`, the form is filled in for an order. */
export function withdrawView({ session }) {
  const fields = createFields();
  let named = null; // The `{ contract, order }` of the order that was filled in.
  let accessKey; // It is also sent with a typed order number, so that spam limits do not apply.

  const { element: form } = createForm({
    fields: Object.values(fields),
    label: gettext("Confirm withdrawal"),
    failure: gettext("Your withdrawal could not be sent"),
    mapErrors: (error) => {
      if (error.code === "bad_request" && error.message.startsWith("email"))
        return [[fields.email, INVALID_EMAIL]];
      const advice = gettext("You can also send us your withdrawal by email or by post.");
      const forbidden = gettext("This form is not available.");
      return [[null, `${errorText(error, { forbidden })} ${advice}`]];
    },
    submit: async (key) => {
      const statement = {
        contract: textOf(fields.contract.input),
        text: textOf(fields.text.input) || undefined,
        name: textOf(fields.name.input),
        email: normaliseEmail(textOf(fields.email.input)),
      };
      const order = named?.contract === statement.contract ? named.order : undefined;
      const body = { ...statement, order, access_key: accessKey };
      const receipt = await withRetry(() => api("POST", "/withdrawals", { body, key }));
      setChildren(element, receiptView(statement, receipt));
      scrollTo(0, 0);
      element.querySelector("h1").focus({ preventScroll: true });
    },
  });
  const element = h(
    "div",
    { class: "narrow-view" },
    h("div", { class: "page-head" }, heading(gettext("Withdraw from a contract"))),
    h("div", { class: "card card-pad stack" }, h("p", {}, DECLARATION), form),
  );

  /** Fill the empty fields from the order in the hash, or else from the customer's account. */
  async function prefill() {
    const query = new URLSearchParams(location.hash.slice(1));
    const id = query.get("order");
    const fill = (values) => {
      for (const [name, { input }] of Object.entries(fields)) input.value ||= values[name] ?? "";
    };
    try {
      if (id) {
        accessKey = query.get("key") ?? undefined;
        const order = await fetchOrder(id, accessKey);
        named = { contract: String(order.number ?? id), order: id };
        const { name = order.address?.name, email } = order.contact ?? {};
        fill({ contract: named.contract, name, email });
      }
      await session.ready;
      if (session.user && !session.isGuest && !session.isOperator)
        fill({ email: (await api("GET", "/account")).email });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error; // The customer can still type everything.
      // A malformed key would make the server refuse the statement.
      if (error.code === "bad_request") accessKey = undefined;
    }
  }

  return { element, enter: prefill };
}

function fetchOrder(id, accessKey) {
  const path = `/orders/${encodeURIComponent(id)}`;
  if (accessKey === undefined) return api("GET", path);
  return api("POST", `${path}/view`, { body: { access_key: accessKey } });
}

function createFields() {
  const line = { type: "text", maxlength: CONTACT_CHARACTERS_MAX, required: true };
  const checked = (created, check) => ({ ...created, check: () => check(textOf(created.input)) });
  const required = (created, error) => checked(created, (text) => (text === "" ? error : ""));
  return {
    contract: required(
      field(
        "withdraw-contract",
        LABELS.contract,
        { ...line, name: "contract", autocomplete: "off" },
        gettext("If you do not have the number, enter what you ordered and when."),
      ),
      gettext("Enter the order number, or describe your order."),
    ),
    text: field(
      "withdraw-text",
      interpolate(gettext("%(label)s (optional)"), { label: LABELS.text }),
      { tag: "textarea", name: "text", rows: 3, maxlength: NOTE_CHARACTERS_MAX },
      gettext("To withdraw from only a part of the order, name the items. No reason is needed."),
    ),
    name: required(
      field("withdraw-name", LABELS.name, { ...line, name: "name", autocomplete: "name" }),
      gettext("Enter a name."),
    ),
    email: checked(
      field(
        "withdraw-email",
        LABELS.email,
        { ...EMAIL_INPUT, name: "email", required: true, autocomplete: "email" },
        gettext("We will send the acknowledgement of receipt to this address."),
      ),
      (text) => emailError(normaliseEmail(text)),
    ),
  };
}

/** Create the record of a statement, which the customer can keep in case no mail arrives. */
function receiptView(statement, { id, received_at: receivedAt }) {
  const received = gettext("We received the following statement on %(date)s.");
  const facts = Object.entries(LABELS)
    .filter(([name]) => statement[name])
    .map(([name, label]) =>
      h("div", {}, h("dt", {}, label), h("dd", { class: "typed" }, statement[name])),
    );
  return [
    h("div", { class: "page-head" }, heading(gettext("We have received your withdrawal"))),
    h(
      "div",
      { class: "card card-pad stack" },
      h("p", {}, interpolate(received, { date: formatDeadline(receivedAt) })),
      h("p", {}, DECLARATION),
      h("dl", { class: "facts" }, facts),
      h(
        "p",
        { class: "muted" },
        interpolate(gettext("Reference %(reference)s"), { reference: id }),
      ),
      h("p", {}, gettext("We will also confirm its receipt by email.")),
      h(
        "div",
        { class: "order-past" },
        h("button", { type: "button", class: "button", onclick: () => print() }, gettext("Print")),
      ),
    ),
  ];
}
