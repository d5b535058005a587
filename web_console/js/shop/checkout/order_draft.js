// Puts the details of an order back into the checkout form.

const ADDRESS_FIELDS = "country name company line1 line2 city region postcode".split(" ");

/** Set the draft's entries to those with which `order` was placed, perhaps on another device. */
export function fillDraft(draft, order) {
  const { address, billing_address: billing, discount_code: code, shipping_method: method } = order;
  const entries = {
    ...order.contact,
    ...addressEntries(address, ""),
    ...addressEntries(billing, "billing_"),
    has_billing_address: billing ? "yes" : "",
    vat_id: order.vat_id,
    has_vat_id: order.vat_id ? "yes" : "",
    discount_code: code,
    typed_code: code,
    delivery: method && (method.pickup ? "pickup" : "ship"),
    shipping_method: method?.id,
    payment_method: order.payment_method?.id,
  };
  if (address) delete entries.address; // The contact has the same address as text.
  for (const [name, value] of Object.entries(entries)) if (value != null) draft.set(name, value);
}

/** Return the draft's entries for all fields of an address, including the empty ones. */
export function addressEntries(address, prefix) {
  const names = address ? ADDRESS_FIELDS : [];
  return Object.fromEntries(names.map((name) => [prefix + name, address[name] ?? ""]));
}
