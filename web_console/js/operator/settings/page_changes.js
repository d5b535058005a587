// @ts-check
// Stores, moves and removes the shop's own pages, without overwriting anybody else's text.
//
// The pages and the settings that link to them are saved in separate requests. These are ordered so
// that no link ever leads to a missing page, and each of them is safe to repeat.

import { ApiError, api } from "../../lib/api.js";
import { toast } from "../../lib/toast.js";
import { removeRedirect } from "../arranging/category_redirects.js";
import { writeIf } from "../widgets/conditional_write.js";

/**
 * @typedef {object} Change the user's edits of one page
 * @property {string} name
 * @property {string} url
 * @property {Api.ShopPage} [origin] the page's name and address before the edits, unless it is new
 * @property {string} [base] the stored text that the user has seen
 * @property {string} [draft] the user's text, if it was edited
 * @property {Editor} editor
 *
 * @typedef {object} Editor the fields of a page. Its `refuse` methods show a problem, and throw.
 * @property {() => never} refuseAddress
 * @property {() => never} refuseExtraPage
 * @property {(theirs: string) => never} refuseText
 * @property {(theirs: string) => never} refuseRemoval
 * @property {() => never} refuseRevival
 * @property {(url: string, text: string) => void} recordWrite
 * @property {(url: string, text: string) => boolean} mayReplace
 */

/** The start of an own page's address, which is also its path in the API. */
export const PREFIX = "/pages/";

/** Resolve to the page that is stored at an address, or to null. */
export async function readPage(/** @type {string} */ url) {
  const slug = url.slice(PREFIX.length);
  const { pages } = await api("GET", "/pages");
  if (!pages.some((page) => page.slug === slug)) return null;
  const page = await api("GET", `/pages/${slug}`);
  return { ...page, text: page.text.replace(/\r\n?/g, "\n") }; // As a textarea does.
}

/** The edited and the removed pages of one attempt to save. */
export class PageChanges {
  /** @param {Change[]} edits @param {Change[]} removals */
  constructor(edits, removals) {
    this.edits = edits;
    this.removals = removals;
  }

  /** Return the menu with its links adapted to the pages' new names and addresses. */
  updateMenu(/** @type {Api.MenuLink[]} */ menu) {
    return menu.flatMap(({ label, path }) => {
      const [address] = path.split(/[?#]/);
      const edit = this.edits.find(({ origin }) => origin?.url === address);
      if (!edit) return this.removals.some(({ url }) => url === address) ? [] : { label, path };
      // A label that the owner has chosen stays.
      return {
        label: label === edit.origin?.name ? edit.name : label,
        path: edit.url + path.slice(address.length),
      };
    });
  }

  /** Check for conflicts, and fill the new addresses. Call this before saving the links. */
  async prepare() {
    for (const edit of this.edits) await plan(edit);
    for (const removal of this.removals) {
      const stored = await readPage(removal.url);
      removal.base ??= stored?.text; // The page was removed before its text had loaded.
      if (stored && stored.text !== removal.base) removal.editor.refuseRemoval(stored.text);
    }
    for (const edit of this.edits) if (edit.url !== edit.origin?.url) await write(edit);
  }

  /** Write the other pages, and give up the old addresses. Call this after saving the links. */
  async finish() {
    for (const edit of this.edits) {
      const old = await write(edit);
      if (!edit.origin || edit.origin.url === edit.url) continue;
      await removeRedirect(edit.url); // A page that moves back would form a loop.
      const redirects = [{ source: edit.origin.url, target: edit.url }];
      await api("POST", "/redirects", { body: { redirects } });
      await remove(edit.origin.url, old?.text);
    }
    for (const { url, base } of this.removals) await remove(url, base);
  }
}

/** Read a page's old and new address, and choose its text. Throws if that would lose another. */
async function plan(/** @type {Change} */ { url, origin, base = "", draft, editor }) {
  const isInPlace = url === origin?.url;
  const old = origin ? await readPage(origin.url) : null;
  const target = isInPlace ? old : await readPage(url);
  if (base && !old && !target) editor.refuseRevival();
  if (origin && old && draft !== undefined) {
    const isKnown = [base, draft].includes(old.text) || editor.mayReplace(origin.url, old.text);
    if (!isKnown) editor.refuseText(old.text);
  }
  const text = draft ?? (old ?? target)?.text ?? base;
  if (!isInPlace && target && !editor.mayReplace(url, target.text)) editor.refuseAddress();
  return { old, target, text };
}

/**
 * Store a page at its new address, and resolve to what its old address had.
 * @type {(edit: Change) => ReturnType<typeof readPage>}
 */
async function write(edit) {
  const { name: title, url, editor } = edit;
  const { old, target, text } = await plan(edit);
  if (target?.title === title && target.text === text) return old;
  const condition = { expected_version: target ? target.version : 0 };
  editor.recordWrite(url, text); // The write may succeed even if its response gets lost.
  try {
    await writeIf("PUT", url, condition, { body: { title, text } });
  } catch (error) {
    const code = error instanceof ApiError ? error.code : null;
    if (code === "conflict") return write(edit);
    if (code === "too_large" && !target) editor.refuseExtraPage();
    throw error;
  }
  return old;
}

/** Remove a page, unless somebody has given it another text at the last moment. */
async function remove(/** @type {string} */ url, /** @type {string | undefined} */ text) {
  const stored = await readPage(url);
  if (!stored) return;
  if (stored.text === text) {
    await writeIf("DELETE", url, { expected_version: stored.version });
  } else {
    toast(`${url} was kept, because someone else has just changed it.`, null, { persistent: true });
  }
}
