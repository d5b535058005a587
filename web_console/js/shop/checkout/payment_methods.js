// The checkout's section for choosing a payment method.

import { h, setText } from "../../lib/dom.js";
import { gettext, interpolate, ngettext } from "../../lib/i18n.js";
import { paymentMethodName } from "../../lib/invoice.js";
import { isOwnMethod } from "../../lib/own_method.js";
import { declineText } from "../error_texts.js";
import { choiceList } from "./choice_list.js";
import { formSection } from "./form_section.js";

/** Return the `id`, `name` and `details` with which the checkout offers a method. */
export function describePayment(method) {
  return { id: method.id, name: paymentMethodName(method), details: explanation(method) };
}

/** Return the text that tells a customer what follows the order. */
function explanation(method) {
  const { id, days, instructions } = method;
  if (id === "stripe") return gettext("You will be taken to Stripe to pay securely.");
  if (id === "on_delivery") return instructions ?? gettext("Pay when you receive your order.");
  if (!days) return gettext("The next page tells you how to pay.");
  const message = isOwnMethod(method)
    ? ngettext(
        "Pay within %(count)s day. The next page tells you how.",
        "Pay within %(count)s days. The next page tells you how.",
        days,
      )
    : ngettext(
        "Pay within %(count)s day. The next page shows the bank details.",
        "Pay within %(count)s days. The next page shows the bank details.",
        days,
      );
  return interpolate(message, { count: days });
}

export function paymentSection(draft, settings) {
  const section = formSection("payment", gettext("Payment"));
  const list = choiceList("payment-method", section.title, (id) => draft.set("payment_method", id));
  const noMethod = h("p", { class: "notice bad", tabindex: "-1", hidden: true });
  section.body.append(list.element, noMethod);
  let offered = [];

  /** Return the chosen method's id. A choice that is no longer offered is not replaced. */
  function chosen() {
    const wanted = draft.get("payment_method");
    return offered.find(({ id }) => wanted === "" || id === wanted)?.id;
  }

  return {
    element: section.element,
    draw(quote) {
      const methods = quote?.payment_methods ?? [];
      // Card payments stay turned on in the settings when Stripe's keys are removed.
      offered = methods.filter(({ id }) => id !== "stripe" || settings.stripe !== false);
      const isLimited =
        quote?.total > 0 &&
        (quote.shipping_method !== null || !quote.requires_shipping) &&
        settings.payment_methods.some(
          ({ shipping_methods: only }) => only && !only.includes(quote.shipping_method),
        );
      section.element.hidden = methods.length === 0 && !isLimited;
      list.element.hidden = offered.length === 0;
      noMethod.hidden = offered.length > 0 || section.element.hidden;
      setText(
        noMethod,
        isLimited && quote.requires_shipping
          ? gettext(
              "No payment method is available with this delivery method. Choose another delivery method.",
            )
          : gettext(
              "The shop cannot take a payment for this order at the moment. Try again later.",
            ),
      );
      list.show(offered.map(describePayment), chosen());
    },
    /** The `payment_method` argument for the checkout, or undefined if it needs none. */
    get value() {
      return chosen();
    },
    /** Show the error, and return the invalid controls. */
    check() {
      if (!noMethod.hidden) return [noMethod];
      if (offered.length === 0 || chosen() !== undefined) return [];
      return [list.setError(gettext("Choose a payment method."))];
    },
    /** Show the server's error. Returns the control at fault, or null if it is not shown. */
    showError(error) {
      return offered.length === 0 ? null : list.setError(declineText(error));
    },
  };
}
