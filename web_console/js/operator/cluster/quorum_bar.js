// A bar that shows how many of a group's members are alive, with a mark at the majority.

import { h } from "../../lib/dom.js";

/** Create a bar of `size` segments, of which `alive` are filled. Screen readers ignore it. */
export function quorumBar(size, alive, majority) {
  const tone = alive < majority ? "lost" : alive < size ? "reduced" : "full";
  const parts = Array.from({ length: size }, (_, index) =>
    h("span", {
      class: `quorum-part${index < alive ? " filled" : ""}${
        index + 1 === majority ? " threshold" : ""
      }`,
    }),
  );
  return h("span", { class: `quorum-bar ${tone}`, "aria-hidden": "true" }, parts);
}
