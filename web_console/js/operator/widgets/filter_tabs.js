// @ts-check
// The tabs that filter a list. Each may show the number of its entries.

import { h, setAttribute, setText } from "../../lib/dom.js";

const COUNT_SHOWN_MAX = 999;

export class FilterTabs {
  /**
   * @param {string} label the name that screen readers give the group
   * @param {[name: string, title: string][]} filters
   * @param {string[]} [rare] the names of the tabs that stay hidden until they have entries
   */
  constructor(label, filters, rare = []) {
    this.tabs = filters.map(([name, title]) => {
      const count = h("span", { class: "count" });
      return {
        name,
        count,
        link: h("a", { "data-show": name, hidden: rare.includes(name) }, title, " ", count),
      };
    });
    const links = this.tabs.map(({ link }) => link);
    this.element = h("div", { class: "filter-tabs", role: "group", "aria-label": label }, links);
  }

  /**
   * Mark the current tab, and scroll the tabs sideways to it.
   * @param {string} current
   * @param {(name: string) => string} urlOf
   */
  select(current, urlOf) {
    for (const { name, link } of this.tabs) {
      link.href = urlOf(name);
      setAttribute(link, "aria-current", name === current && "true");
      if (name === current) link.hidden = false;
    }
    this.#scrollToCurrent();
  }

  #scrollToCurrent() {
    const link = this.element.querySelector("[aria-current]");
    if (!link) return;
    const margin = (this.element.clientWidth - link.offsetWidth) / 2;
    this.element.scrollLeft = link.offsetLeft - margin;
  }

  /** @param {Record<string, number | null>} counts by name. A missing count or 0 is not shown. */
  showCounts(counts) {
    const width = this.element.scrollWidth;
    for (const { name, count, link } of this.tabs) {
      const number = counts[name] ?? 0;
      setText(count, number > COUNT_SHOWN_MAX ? `${COUNT_SHOWN_MAX}+` : String(number || ""));
      if (number > 0) link.hidden = false;
    }
    if (this.element.scrollWidth !== width) this.#scrollToCurrent();
  }
}
