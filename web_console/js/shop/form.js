// A form that says what is wrong with it, at the fields and in a summary that leads there.

import { newKey } from "../lib/api.js";
import { fill, h, icon, setAttribute } from "../lib/dom.js";
import { wordsOf } from "./parts.js";

/**
 * @param fields as field.js makes them; each may have a `check()` -> what is wrong, or ""
 * @param label of its button
 * @param failure what has not come to pass where something is wrong, as a title
 * @param submit (key) -> a promise; the key stays the same as long as nothing else is typed
 * @param problems error -> `[[field or null, text]]`, or undefined for the usual words
 */
export function formOf({
  fields,
  label,
  failure,
  submit,
  problems = () => undefined,
  look = "primary large block",
}) {
  let key = newKey();
  let busy = false;
  const summary = h("div", { tabindex: "-1", class: "summary" });
  const button = h("button", { type: "submit", class: `button ${look}` }, label);
  const element = h(
    "form",
    {
      class: "stack",
      novalidate: true,
      method: "post",
      oninput: () => {
        key = newKey();
      },
      onsubmit: async (event) => {
        event.preventDefault();
        if (busy || !check()) return;
        busy = true;
        setAttribute(button, "aria-busy", "true");
        try {
          await submit(key);
          fill(summary);
        } catch (error) {
          complain(problems(error) ?? usual(error));
        } finally {
          busy = false;
          setAttribute(button, "aria-busy", null);
        }
      },
    },
    summary,
    fields.map((each) => each.element),
    h("div", {}, button),
  );

  function check() {
    const found = fields
      .map((each) => [each, each.check?.() ?? ""])
      .filter(([, text]) => text !== "");
    complain(found);
    return found.length === 0;
  }

  function complain(found) {
    for (const each of fields) each.say(found.find(([one]) => one === each)?.[1] ?? "");
    if (found.length === 0) {
      fill(summary);
      return;
    }
    const leads = (one) => (event) => {
      event.preventDefault(); // What stands behind the # is the route.
      one.input.focus();
    };
    const links = found.map(([one, text]) =>
      h(
        "li",
        {},
        one === null ? text : h("a", { href: `#${one.input.id}`, onclick: leads(one) }, text),
      ),
    );
    fill(
      summary,
      h(
        "div",
        { class: "notice bad", role: "alert" },
        icon("alert"),
        h("div", { class: "stack-s" }, h("p", { class: "title" }, failure), h("ul", {}, links)),
      ),
    );
    summary.focus();
  }

  return { element };
}

function usual(error) {
  if (error.code === "rate_limited")
    return [[null, `Too many attempts. Try again in ${Math.ceil(error.retryAfter ?? 1)} s.`]];
  if (!error.passing) return [[null, wordsOf(error)]];
  const reference = error.requestId ? ` (reference ${error.requestId})` : "";
  return [[null, `${wordsOf(error)}${reference} Nothing you typed is lost: try again.`]];
}
