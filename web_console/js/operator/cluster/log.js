// Shows the end of a replica's log, with automatic refresh, a filter and a pause button.

import { h, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { errorNotice } from "../widgets/error_notice.js";
import { icon } from "../widgets/icons.js";
import { attempt } from "../widgets/requests.js";

const REFRESH_MS = 2000;
const LEVEL = /^\S+ (debug|info|warn|error|critical)\s/;

/** The log viewer for the replica `name`. It polls between `start()` and `stop()`. */
export class LogViewer {
  #timer = 0;
  #paused = false;
  #lines = [];
  #shown = "";

  constructor(socket, name) {
    this.socket = socket;
    this.name = name;
    this.filter = h("input", {
      class: "input",
      type: "search",
      id: "log-filter",
      autocomplete: "off",
      placeholder: "leader",
      oninput: () => this.#draw(),
    });
    this.count = h(
      "select",
      {
        class: "select",
        id: "log-lines",
        onchange: () => this.#refresh(),
      },
      [100, 200, 500, 1000].map((n) => h("option", { value: n }, `${n} lines`)),
    );
    this.count.value = "200";
    this.pause = h(
      "button",
      {
        type: "button",
        class: "button small",
        "aria-pressed": "false",
        onclick: () => this.#setPaused(!this.#paused),
      },
      icon("pause"),
      "Pause",
    );
    this.summary = h("p", { class: "faint small" }, "Loading log …");
    this.problem = h("div", {});
    this.list = h("div", {
      class: "log",
      tabindex: "0",
      role: "region",
      "aria-label": `Log of ${name}`,
    });
    this.element = h(
      "section",
      { class: "card", "aria-labelledby": "log-title" },
      h(
        "header",
        { class: "card-head" },
        h("h2", { id: "log-title", class: "card-title" }, "Log"),
        this.pause,
      ),
      h(
        "div",
        { class: "log-tools" },
        h("div", { class: "field grow" }, h("label", { for: "log-filter" }, "Filter"), this.filter),
        h("div", { class: "field" }, h("label", { for: "log-lines" }, "Newest"), this.count),
      ),
      this.problem,
      this.list,
      h("div", { class: "log-foot" }, this.summary),
    );
  }

  start() {
    if (this.#timer) return;
    this.#timer = setInterval(() => {
      if (!this.#paused && !document.hidden) this.#refresh();
    }, REFRESH_MS);
    this.#refresh();
  }

  stop() {
    clearInterval(this.#timer);
    this.#timer = 0;
  }

  async #refresh() {
    const showError = (error) => {
      // While disconnected, keep the old lines. The connection badge already shows the problem.
      if (this.socket.open) setChildren(this.problem, errorNotice(error));
    };
    await attempt(async () => {
      const { lines } = await this.socket.call("get_log", {
        replica: this.name,
        lines: Number(this.count.value),
      });
      this.#lines = lines;
      this.problem.replaceChildren();
      this.#draw();
    }, showError);
  }

  #draw() {
    const query = this.filter.value.trim().toLowerCase();
    const lines = query
      ? this.#lines.filter((line) => line.toLowerCase().includes(query))
      : this.#lines;
    setText(
      this.summary,
      query
        ? `${plural(lines.length, "line")} of ${this.#lines.length}`
        : plural(lines.length, "line"),
    );
    const text = lines.join("\n");
    if (text === this.#shown) return;
    this.#shown = text;
    const box = this.list;
    const atEnd = box.scrollTop + box.clientHeight >= box.scrollHeight - 8;
    setChildren(
      box,
      lines.map((line) => {
        const level = LEVEL.exec(line)?.[1] ?? "";
        return h("div", { class: `log-line ${level}` }, line);
      }),
    );
    if (atEnd) box.scrollTop = box.scrollHeight;
  }

  #setPaused(paused) {
    this.#paused = paused;
    this.pause.setAttribute("aria-pressed", String(paused));
    setChildren(this.pause, icon(paused ? "play" : "pause"), paused ? "Resume" : "Pause");
    if (!paused) this.#refresh();
  }
}
