// The labels and form fields for staff and token permissions, which the API calls `rights`.

import { CheckboxField } from "../widgets/form_dialog.js";

/** Each permission's `[label, description]`. */
export const PERMISSIONS = {
  orders: ["Orders", "view, pack and ship orders, and cancel them with a full refund"],
  packing: ["Packing", "only pack and ship orders, without seeing sales or older orders"],
  payments: ["Payments", "record payments and refunds, and read the books"],
  catalogue: ["Products", "edit products, prices and stock"],
  customers: ["Customers", "change email addresses, log customers out and delete accounts"],
  settings: ["Settings", "change the shop's settings and discount codes"],
  cluster: ["Cluster", "inspect, stop and start replicas"],
};

/** Create a checkbox for each permission in `names`, ticked if it is in `granted`. */
export function permissionFields(names, granted) {
  const fields = names.map((permission) => {
    const [label, hint] = PERMISSIONS[permission];
    return new CheckboxField(permission, `${label}: ${hint}`, {
      checked: granted.includes(permission),
    });
  });
  // Orders includes Packing, so a forgotten tick would give a packer all orders.
  const exclusive = fields.filter(({ name }) => name === "orders" || name === "packing");
  for (const { input } of exclusive) {
    input.addEventListener("change", () => {
      for (const other of exclusive) other.input.checked &&= other.input === input;
    });
  }
  return fields;
}

/** Return the permissions that are ticked in a form's values. */
export function selectedPermissions(values) {
  return Object.keys(PERMISSIONS).filter((permission) => values[permission]);
}

/** Format permissions for display, for example "Orders, Payments". */
export function formatPermissions(rights) {
  return rights.map((permission) => PERMISSIONS[permission]?.[0] ?? permission).join(", ");
}
