// The buttons for a customer's personal data, and the file in which staff download it.

import { personalDetails } from "../../lib/account_data.js";
import { api } from "../../lib/api.js";
import { h } from "../../lib/dom.js";

/** Create the buttons Download data and Erase data. */
export function buttonPair(onDownload, onErase) {
  const button = (label, className, onclick) =>
    h("button", { type: "button", class: `button small ${className}`, onclick }, label);
  return [button("Download data …", "", onDownload), button("Erase data …", "quiet away", onErase)];
}

/** Load all pages of an export, and join their lists. */
export async function loadData(path, body) {
  const data = { ...body };
  let before;
  do {
    const { next, ...parts } = await api("POST", path, { body: { ...body, before } });
    for (const [name, part] of Object.entries(parts)) {
      if (Array.isArray(part)) data[name] = [...(data[name] ?? []), ...part];
      else if (part) data[name] = part;
    }
    before = next;
  } while (before);
  return data;
}

/** Load all of an account's data. */
export async function loadAccountData(user) {
  const { unsubscribes, ...data } = await loadData("/account/export", { user });
  const byAddress = new Map(unsubscribes.map((record) => [record.email, record]));
  return { ...data, account: personalDetails(data.account), unsubscribes: [...byAddress.values()] };
}

/** Have the browser save an export as a JSON file. */
export function saveData(data, name) {
  const file = new Blob([JSON.stringify(data, null, 2)], { type: "application/json" });
  const link = h("a", { href: URL.createObjectURL(file), download: `${name}.json` });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
