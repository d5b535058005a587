// The notices that show an API error or a warning to staff.

import { h, setChildren } from "../../lib/dom.js";
import { icon } from "./icons.js";
import { capitalise } from "./words.js";

/** The API's phrases about invalid values, each with the words that staff read instead. */
const PLAIN_WORDS = [
  ["must be a string of", "must have"],
  ["must be an integer", "must be a whole number"],
  ["ends_at must be later than starts_at", "the end must be later than the start"],
  [/ To take orders without payment, send .*/, ""],
];

/**
 * Create a notice with the error's message and request id. Unless the request was a `read`, it also
 * warns if the request may have succeeded anyway.
 */
export function errorNotice(error, { read = false } = {}) {
  return h(
    "div",
    { class: "notice bad" },
    icon("warning"),
    h(
      "div",
      { class: "wrap-anywhere" },
      h("p", {}, errorMessage(error)),
      error.outcomeUnknown && !read
        ? h(
            "p",
            { class: "small muted" },
            "The change may have been saved anyway. Check before you try again.",
          )
        : null,
      error.requestId ? h("p", { class: "small faint" }, `Request ${error.requestId}`) : null,
    ),
  );
}

/** Return an error handler that replaces the contents of `element` with an `errorNotice`. */
export function showErrorIn(element) {
  return (error) => setChildren(element, errorNotice(error));
}

/** Return an error handler that shows the `errorNotice` of a failed read in `element`. */
export function showReadErrorIn(element) {
  return (error) => setChildren(element, errorNotice(error, { read: true }));
}

/**
 * Return an error's message in words for staff, without the API's name for the argument at fault.
 *
 * @param {{ code: string, message: string, details: { field?: string, group?: string } }} error
 * @param {string} [subject] what to call that argument; by default, its name is spelt as words
 */
export function errorMessage({ code, message, details }, subject) {
  if (code === "unavailable" && details.group) return outageMessage(details);
  const text = PLAIN_WORDS.reduce((text, [from, to]) => text.replace(from, to), message);
  const path = details.field ?? text.match(/^[a-z]+(_[a-z]+)+(?= must )/)?.[0];
  if (!path || !text.startsWith(`${path} `)) return capitalise(text);
  const name = path.split(".").findLast((/** @type {string} */ part) => !/^\d+$/.test(part));
  return capitalise((subject ?? name.replaceAll("_", " ")) + text.slice(path.length));
}

function outageMessage(details) {
  const part = details.group === "it" ? "the inventory" : details.group;
  return `Part of the shop (${part}) is not responding. Try again when it is back.`;
}

/**
 * Create a warning with a title, a text and an optional button.
 * @param {string} title
 * @param {string} text
 * @param {HTMLElement | false | null} button
 */
export function warningNotice(title, text, button = null) {
  return h(
    "div",
    { class: "notice warn" },
    icon("warning"),
    h(
      "div",
      { class: "stack-s wrap-anywhere" },
      h("div", {}, h("p", { class: "title" }, title), h("p", {}, text)),
      button && h("div", {}, button),
    ),
  );
}
