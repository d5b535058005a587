// The Timeline view: elections, failures and recoveries, newest first.

import { HISTORY_SECONDS_MAX } from "../../../generated/constants.js";
import { h, KeyedList, setChildren, setText } from "../../lib/dom.js";
import { plural } from "../../lib/format.js";
import { EVENT_KINDS, icon } from "../widgets/icons.js";
import { addGroupOptions } from "../widgets/sections.js";
import { formatDayAndTime } from "./chart.js";
import { History } from "./history.js";

const SHOWN_MAX = 400;

/**
 * Return an entry's unique key. The id alone is not enough, because each console has its own ids.
 */
export function entryKey({ id, at }) {
  return `${id} ${at}`;
}

/** One entry of the timeline. */
export class TimelineEntry {
  #shownSignature = "";

  constructor() {
    this.element = h("li", { class: "entry" });
  }

  update(entry) {
    const signature = JSON.stringify(entry);
    if (signature === this.#shownSignature) return;
    this.#shownSignature = signature;
    const [iconName, tone, label] = EVENT_KINDS[entry.kind] ?? ["question", "", entry.kind];
    const at = new Date(entry.at * 1000);
    this.element.dataset.kind = entry.kind;
    setChildren(
      this.element,
      h("span", { class: `entry-icon ${tone}` }, icon(iconName)),
      h(
        "div",
        { class: "grow" },
        h(
          "p",
          { class: "wrap-anywhere" },
          h("span", { class: "visually-hidden" }, `${label}: `),
          entry.text,
        ),
        h(
          "p",
          { class: "faint small" },
          h(
            "time",
            { datetime: at.toISOString(), title: formatUtc(entry.at) },
            formatDayAndTime(entry.at),
          ),
          entry.group ? ` · ${entry.group}` : "",
          entry.by ? ` · by ${entry.by}` : "",
        ),
      ),
    );
  }
}

/** The Timeline view, with filters and a pause button that counts the entries it holds back. */
export class Timeline {
  title = "Timeline";
  #pausedAt = null;

  constructor(model, socket) {
    this.history = new History(socket, () => this.draw());
    this.model = model;
    this.kinds = new Set();
    this.list = h("ol", { class: "entries card" });
    this.entryList = new KeyedList(this.list, entryKey, () => new TimelineEntry());
    this.search = h("input", {
      class: "input",
      type: "search",
      id: "timeline-search",
      placeholder: "s1r0",
      autocomplete: "off",
      oninput: () => this.draw(),
    });
    this.group = h(
      "select",
      {
        class: "select",
        id: "timeline-group",
        onchange: () => this.draw(),
      },
      h("option", { value: "" }, "All groups"),
    );
    this.chips = Object.entries(EVENT_KINDS).map(([kind, [iconName, , label]]) =>
      h(
        "button",
        {
          type: "button",
          class: "chip",
          "aria-pressed": "false",
          "data-kind": kind,
          onclick: (event) => this.#toggle(kind, event.currentTarget),
        },
        icon(iconName),
        label,
      ),
    );
    this.pause = h(
      "button",
      {
        type: "button",
        class: "button small",
        "aria-pressed": "false",
        onclick: () => this.#setPaused(this.#pausedAt === null),
      },
      icon("pause"),
      "Pause",
    );
    this.count = h("p", { class: "muted small" });
    this.emptyState = h(
      "div",
      { class: "empty card" },
      h("p", {}, "No events match your filters."),
      h(
        "button",
        { type: "button", class: "button small", onclick: () => this.#clear() },
        "Clear filters",
      ),
    );
    this.element = h(
      "div",
      { class: "stack" },
      h(
        "div",
        { class: "filters card" },
        h(
          "div",
          { class: "field grow" },
          h("label", { for: "timeline-search" }, "Text"),
          this.search,
        ),
        h("div", { class: "field" }, h("label", { for: "timeline-group" }, "Group"), this.group),
        h("div", { class: "chips", role: "group", "aria-label": "Event types" }, this.chips),
      ),
      h("div", { class: "row between" }, this.count, this.pause),
      this.list,
      this.emptyState,
    );
  }

  draw() {
    const { report, timeline: live } = this.model;
    if (!report) return;
    this.history.load(HISTORY_SECONDS_MAX);
    const timeline = [...this.history.timeline.filter(({ id }) => id < live[0]?.id), ...live];
    addGroupOptions(this.group, report.groups);
    const newest = this.#pausedAt ?? Infinity;
    const text = this.search.value.trim().toLowerCase();
    const matching = timeline.filter(
      (entry) =>
        entry.id <= newest &&
        (!this.kinds.size || this.kinds.has(entry.kind)) &&
        (!this.group.value || entry.group === this.group.value) &&
        (!text || entry.text.toLowerCase().includes(text)),
    );
    const shown = matching.slice(-SHOWN_MAX).reverse();
    this.entryList.show(shown);
    this.list.hidden = shown.length === 0;
    this.emptyState.hidden = shown.length > 0;
    const waiting = timeline.filter((entry) => entry.id > newest).length;
    setText(
      this.count,
      this.#pausedAt === null
        ? plural(matching.length, "entry", "entries")
        : `Paused; ${waiting || "nothing"} new`,
    );
  }

  #toggle(kind, chip) {
    if (!this.kinds.delete(kind)) this.kinds.add(kind);
    chip.setAttribute("aria-pressed", String(this.kinds.has(kind)));
    this.draw();
  }

  #setPaused(paused) {
    this.#pausedAt = paused ? (this.model.timeline.at(-1)?.id ?? 0) : null;
    this.pause.setAttribute("aria-pressed", String(paused));
    this.pause.replaceChildren(icon(paused ? "play" : "pause"), paused ? "Resume" : "Pause");
    this.draw();
  }

  #clear() {
    this.search.value = "";
    this.group.value = "";
    this.kinds.clear();
    for (const chip of this.chips) chip.setAttribute("aria-pressed", "false");
    this.draw();
    this.search.focus();
  }
}

/** Format a Unix timestamp in seconds as UTC, for example "2026-11-23 16:02:04 UTC". */
function formatUtc(seconds) {
  return `${new Date(seconds * 1000).toISOString().slice(0, 19).replace("T", " ")} UTC`;
}
