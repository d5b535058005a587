// @ts-check
// The labels and fields that the list of apps and the approval page share.

import { TOKEN_NAME_CHARACTERS_MAX } from "../../../generated/constants.js";
import { api } from "../../lib/api.js";
import { CheckboxField } from "../widgets/form_dialog.js";

/** @type {Record<string, string>} */
export const SCOPES = { read_write: "Read and change", read: "Read", write: "Change" };

/**
 * Turn an app's title into a key `name` that the API accepts and that no other key has. If that name
 * cannot spell the title, also return the `title` to store.
 *
 * @param {string} title
 */
export async function nameApp(title) {
  const [{ apps }, { tokens }] = await Promise.all([api("GET", "/apps"), api("GET", "/tokens")]);
  const taken = ["operator", ...[...apps, ...tokens].map(({ name }) => name)];
  const unaccented = title.normalize("NFKD").replace(/\p{M}/gu, "");
  const words = unaccented.match(/\w+/g) ?? ["app"];
  const base = words.join("-").slice(0, TOKEN_NAME_CHARACTERS_MAX - 4);
  let name = base;
  for (let number = 2; taken.includes(name); number += 1) name = `${base}-${number}`;
  const losesLetters = /\p{L}/u.test(unaccented.replace(/\w/g, ""));
  const shown = [...title.replace(/\p{C}/gu, "")].slice(0, TOKEN_NAME_CHARACTERS_MAX).join("");
  return losesLetters ? { name, title: shown } : { name };
}

export function paymentsField() {
  return new CheckboxField("payments", "Allow payments", {
    hint: "The app can mark orders as paid, and cancel paid orders, which can refund them.",
  });
}

export function holdsField(checked = false) {
  return new CheckboxField("holds", "Allow holding orders", {
    checked,
    hint: "The app can keep an order from being packed, for example to check it for fraud.",
  });
}
