// What an upgrade waits for, and what is to be done about it.

import { fill, h } from "../lib/dom.js";
import { picture } from "./pictures.js";
import { groupName, sentence } from "./quorum.js";

/** A notice while a group cannot speak the newest version yet; otherwise nothing. */
export class UpgradeNotice {
  #said = "";

  constructor() {
    this.element = h("section", { "aria-labelledby": "upgrade-title", hidden: true });
  }

  show(groups) {
    const waiting = groups.filter(({ awaited }) => Object.keys(awaited).length);
    const said = JSON.stringify(
      waiting.map(({ name, version, awaited }) => [name, version, awaited]),
    );
    if (said === this.#said) return;
    this.#said = said;
    this.element.hidden = waiting.length === 0;
    const names = waiting.flatMap(({ awaited }) => Object.keys(awaited));
    fill(
      this.element,
      h(
        "div",
        { class: "notice accent" },
        picture("up"),
        h(
          "div",
          { class: "stack-s" },
          h(
            "p",
            {},
            h("span", { class: "title", id: "upgrade-title" }, "An upgrade is under way."),
            " ",
            `Start ${names.length === 1 ? names[0] : "these replicas"} with the new release; ${
              waiting.length === 1 ? "the group goes" : "the groups go"
            } on as before until then.`,
          ),
          h("ul", { class: "awaited" }, waiting.map(line)),
        ),
      ),
    );
  }
}

/** One group: what it speaks, and each member that it waits for, with the reason. */
function line(group) {
  const { kind, version, awaited } = group;
  const name = kind === "inventory" ? sentence(groupName(group)) : group.name;
  const members = Object.entries(awaited).map(([member, why], index) => [
    index ? ", " : "",
    h("a", { class: "mono", href: `#replicas/${encodeURIComponent(member)}` }, member),
    ` (${why.startsWith("speaks ") ? "older release" : why})`,
  ]);
  return h("li", {}, `${name} speaks version ${version} and waits for `, members);
}
