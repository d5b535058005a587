// The list of problems that the server has found, as in the owner's alerts.

import { h, setChildren } from "../../lib/dom.js";
import { icon } from "../widgets/icons.js";
import { withManualLink } from "../widgets/manual.js";

// A host's replicas die together, and certificates that were made together expire together.
const SHOWN_PER_KIND = 3;

/** A notice that is visible only while there are problems. */
export class ProblemList {
  #shownSignature = "[]";

  constructor() {
    this.element = h("section", { "aria-labelledby": "problems-title", hidden: true });
  }

  show(problems = []) {
    const signature = JSON.stringify(problems);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    this.element.hidden = !problems.length;
    const kinds = new Set(problems.map(({ kind }) => kind));
    setChildren(
      this.element,
      h(
        "div",
        { class: "notice warn" },
        icon("warning"),
        h(
          "div",
          { class: "stack-s wrap-anywhere" },
          h("p", { class: "title", id: "problems-title" }, "Needs attention"),
          [...kinds].map((kind) => describe(problems.filter((each) => each.kind === kind))),
        ),
      ),
    );
  }
}

/** Describe the problems of one kind. */
function describe(problems) {
  const [{ kind, advice }] = problems;
  const others = problems.slice(SHOWN_PER_KIND).map(({ subject }) => subject);
  return h(
    "div",
    { "data-problem": kind },
    problems.slice(0, SHOWN_PER_KIND).map(({ text }) => h("p", {}, withManualLink(text))),
    others.length > 0 && h("p", {}, `Also affected: ${others.join(", ")}.`),
    advice ? h("p", { class: "small muted" }, withManualLink(advice)) : null,
  );
}
