// The field for the id (SKU) of a new item, and its suggestions.

import { ITEM_ID_CHARACTERS_MAX } from "../../../generated/constants.js";
import { confirmDialog } from "../../lib/dialog.js";
import { findUsedIds } from "../items/item_api.js";
import { ItemField } from "../items/item_fields.js";

const TITLE_PART_MAX = 36;
const OPTIONS_PART_MAX = 20;
const CANDIDATES = 10;
const CHECK_DELAY_MS = 300;
const BATCH_DELAY_MS = 50;

let batch = null;

/** The SKU of a new item. Until the user edits it, it follows the title and the options. */
export class SkuField extends ItemField {
  #stem = "";
  #timer = 0;
  #check = null;

  /** @param others a function that returns the SKUs of the form's other variants */
  constructor(prefix, others) {
    super("id", "SKU", {
      prefix,
      hint: "Your unique code for this product. It cannot be changed later.",
      spellcheck: "false",
      maxlength: ITEM_ID_CHARACTERS_MAX,
    });
    this.others = others;
  }

  follow(title, options) {
    const parts = [idFromText(title, TITLE_PART_MAX), idFromText(options, OPTIONS_PART_MAX)];
    const stem = parts.filter(Boolean).join("-");
    if (this.touched || stem === this.#stem) return;
    this.input.value = this.#stem = stem;
    this.#check = null;
    this.showError(null);
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.settle(), CHECK_DELAY_MS);
  }

  /** Resolve once the suggestion has got a number, if another item has or had the same SKU. */
  settle() {
    this.#check ??= this.#makeUnique(this.#stem);
    return this.#check;
  }

  async #makeUnique(stem) {
    if (this.touched || !stem) return;
    if (!(await isTaken(stem)) && !this.others().includes(stem)) return;
    const candidates = Array.from({ length: CANDIDATES }, (_, index) =>
      index === 0 ? stem : `${stem}-${index + 1}`,
    );
    // If this fails, saving still refuses an SKU that is in use, and asks about a removed one.
    const taken = await findUsedIds(candidates).catch(() => new Map());
    if (this.touched || stem !== this.#stem) return;
    this.input.value =
      candidates.find((id) => !taken.has(id) && !this.others().includes(id)) ??
      `${stem}-${Math.floor(Math.random() * 1e6)}`;
  }
}

/** Ask before new variants take the SKUs of removed items. Resolve to whether they may. */
export async function confirmReuse(ids) {
  const used = await findUsedIds(ids);
  const reused = ids.filter((id) => used.get(id) === "removed");
  if (reused.length === 0) return true;
  return confirmDialog({
    title: "Reuse the SKU of a removed product?",
    text:
      `A removed product had the SKU ${reused.join(", ")}. The new one would take over its ` +
      "reviews, and get the units of any of its orders that are cancelled. Reuse an SKU only for " +
      "the same goods.",
    confirmLabel: "Reuse the SKU",
    cancelLabel: "Choose another",
  });
}

/** Resolve to whether an SKU may have been used. Many new variants share one request. */
async function isTaken(id) {
  batch ??= { ids: [], wait: new Promise((resolve) => setTimeout(resolve, BATCH_DELAY_MS)) };
  const own = batch;
  own.ids.push(id);
  await own.wait;
  if (batch === own) batch = null;
  own.found ??= findUsedIds(own.ids).catch(() => null);
  return (await own.found)?.has(id) ?? true;
}

/** Turn a text into part of an id, for example "Café table" into "cafe-table". */
function idFromText(text, maxLength) {
  const folded = text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();
  const words = folded.match(/[\p{L}\p{N}]+/gu) ?? [];
  return [...words.join("-")].slice(0, maxLength).join("").replace(/-$/, "");
}
