// The Overview view: the cluster's health at a glance.

import { h, KeyedList, setAttribute, setChildren, setText, svg } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { icon } from "../widgets/icons.js";
import { formatMilliseconds, formatRate } from "../widgets/numbers.js";
import { capitalise } from "../widgets/words.js";
import { formatClockTime } from "./chart.js";
import { ClockNotice } from "./clock_notice.js";
import { digestStatus, Indicator, stockStatus } from "./indicators.js";
import { MaintenanceStatus } from "./maintenance.js";
import { usesPostgres } from "./model.js";
import { ProblemList } from "./problems.js";
import { describeQuorum, groupName, voterCount } from "./quorum.js";
import { quorumBar } from "./quorum_bar.js";
import { linePath, maxValue } from "./scale.js";
import { isInService, Shards } from "./shards.js";
import { entryKey, TimelineEntry } from "./timeline.js";
import { Topology } from "./topology.js";
import { UpgradeNotice } from "./upgrade.js";

const ENTRIES_SHOWN = 9;
const SPARK_SECONDS = 120;

/** The Overview view. `menu` is the pop-up menu of replica commands. */
export class Overview {
  title = "Overview";

  constructor(model, menu) {
    this.model = model;
    this.health = h("div", { class: "health" });
    this.upgrade = new UpgradeNotice();
    this.clocks = new ClockNotice();
    this.problems = new ProblemList();
    this.maintenance = new MaintenanceStatus();
    this.shards = new Shards(model);
    this.tiles = [
      new MetricTile("Requests", "per second", "requests", (r) =>
        formatRate(r.load.requests_per_second),
      ),
      new MetricTile("Latency p99", "per request", "p99", (r) => formatMilliseconds(r.load.p99_ms)),
      new MetricTile("Errors", "per second", "errors", (r) => formatRate(r.load.errors_per_second)),
      new MetricTile("Replicas alive", "", null, (r) => {
        const alive = r.replicas.filter(({ state }) => state === "alive").length;
        return `${alive}/${r.replicas.length}`;
      }),
    ];
    this.stock = new Indicator("stock");
    this.digests = new Indicator("digests");
    this.indicators = h(
      "section",
      { class: "card lights", "aria-label": "Consistency checks" },
      this.stock.element,
      this.digests.element,
    );
    this.topology = new Topology(model, (name, element) => menu.open(name, element));
    this.entries = h("ol", { class: "entries" });
    this.entryList = new KeyedList(this.entries, entryKey, () => new TimelineEntry());
    this.cards = h("div", { class: "group-cards" });
    this.cardList = new KeyedList(
      this.cards,
      (g) => g.name,
      (g) => new GroupCard(g),
    );
    this.element = h(
      "div",
      { class: "stack-l" },
      this.health,
      this.shards.notice,
      this.problems.element,
      this.upgrade.element,
      this.clocks.element,
      h(
        "div",
        { class: "tiles" },
        this.tiles.map((tile) => tile.element),
      ),
      this.shards.element,
      h(
        "div",
        { class: "overview-main" },
        this.topology.element,
        h(
          "div",
          { class: "overview-side" },
          this.indicators,
          this.maintenance.element,
          h(
            "section",
            { class: "card latest", "aria-labelledby": "latest-title" },
            h(
              "header",
              { class: "card-head" },
              h("h2", { id: "latest-title", class: "card-title" }, "Recent events"),
              h("a", { href: "#timeline", class: "small" }, "Full timeline"),
            ),
            this.entries,
          ),
        ),
      ),
      h("section", { "aria-label": "Groups" }, this.cards),
    );
  }

  draw() {
    const { report, timeline } = this.model;
    if (!report) return;
    this.#drawHealth(report);
    this.upgrade.show(report.groups);
    this.clocks.show(report.groups);
    this.problems.show(report.problems);
    this.maintenance.show(report);
    this.shards.show(report);
    for (const tile of this.tiles) tile.show(this.model);
    this.stock.show(...stockStatus(report));
    this.digests.show(...digestStatus(report));
    // On PostgreSQL there are no replica checks or groups to show.
    this.indicators.hidden = usesPostgres(report);
    this.cardList.show(
      usesPostgres(report)
        ? []
        : report.groups.map((group) => ({
            ...group,
            states: group.members.map((name) => this.model.replica(name)?.state),
          })),
    );
    this.entryList.show(timeline.slice(-ENTRIES_SHOWN).reverse());
    this.topology.draw();
  }

  #drawHealth(report) {
    const [tone, title, text] = this.model.isStale
      ? ["warn", `No report since ${formatClockTime(report.at)}.`, "This page is out of date."]
      : clusterHealth(report);
    if (this.health.dataset.signature === title + text) return;
    this.health.dataset.signature = title + text;
    setChildren(
      this.health,
      h(
        "div",
        { class: `notice ${tone}` },
        icon(tone === "ok" ? "check" : "warning"),
        h("div", {}, h("span", { class: "title" }, title), " ", text),
      ),
    );
  }
}

/** Return the cluster's health as `[tone, title, text]`. */
export function clusterHealth(report) {
  const unready = readinessProblem(report);
  if (unready) return unready;
  if (usesPostgres(report)) return postgresHealth(report);
  const joinNames = (groups) => groups.map(groupName).join(" and ");
  const capitaliseArticle = (text) => text.replace(/^the /, "The ");
  const serving = report.groups.filter((g) => isInService(report, g));
  const lost = serving.filter((g) => g.quorum === "lost");
  if (lost.length) {
    const text = lost
      .map(
        (g) =>
          ({
            shard: `Customers on ${g.name} cannot change their carts or orders.`,
            inventory: "Nobody can check out, and no stock can change.",
            balancer: "Nobody can register.",
          })[g.kind],
      )
      .join(" ");
    return [
      "bad",
      `${capitaliseArticle(joinNames(lost))} ${lost.length > 1 ? "have" : "has"} no majority.`,
      text,
    ];
  }
  const stopped = report.replicas.find((replica) => replica.stopped);
  if (stopped) {
    const group = report.groups.find((g) => g.name === stopped.group);
    return [
      "bad",
      `${capitaliseArticle(joinNames([group]))} has stopped.`,
      `${capitalise(stopped.stopped)}.`,
    ];
  }
  const leaderless = serving.filter((g) => !g.leader);
  if (leaderless.length) {
    return [
      "warn",
      `${capitaliseArticle(joinNames(leaderless))} ${leaderless.length > 1 ? "are electing leaders" : "is electing a leader"}.`,
      "Requests will wait until the election is over.",
    ];
  }
  const [broken] = [stockStatus(report), digestStatus(report)].filter(([tone]) => tone === "bad");
  if (broken) return ["bad", `${broken[1]}.`, broken[2]];
  const reduced = serving.filter((g) => g.quorum === "reduced");
  if (reduced.length) {
    const down = report.replicas.filter((r) => r.state !== "alive").map((r) => r.name);
    return [
      "warn",
      `Operational, with reduced redundancy in ${joinNames(reduced)}.`,
      `Unavailable: ${down.join(", ")}.`,
    ];
  }
  const joining = report.groups.filter((g) => !serving.includes(g));
  if (joining.length) {
    return [
      "warn",
      `Operational, and waiting for ${joinNames(joining)} to open.`,
      "A shard opens once it has been added and all its replicas run.",
    ];
  }
  return ["ok", "All servers are running.", "Every group has a leader and all its replicas."];
}

/**
 * Return the health notice if this console or any replica reports that it is not ready, or else
 * null.
 */
function readinessProblem({ replicas, not_ready: own = [] }) {
  const unready = replicas.filter((replica) => replica.not_ready);
  const reasons = new Set([...own, ...unready.map((replica) => replica.not_ready)]);
  if (!reasons.size) return null;
  const names = unready.map(({ name }) => name).join(", ") || "this console";
  return [
    "bad",
    `Not ready: ${names}.`,
    [...reasons].map((reason) => `${capitalise(reason)}.`).join(" "),
  ];
}

/**
 * Return the health of a shop on PostgreSQL, where a balancer counts as leader while the database
 * responds.
 */
function postgresHealth({ replicas }) {
  const alive = replicas.filter(({ state }) => state === "alive");
  if (!alive.length) {
    return ["warn", "No balancer is running.", "Only consoles serve the shop."];
  }
  if (!alive.some(({ role }) => role === "leader")) {
    return ["bad", "The database is not responding.", "Requests will wait until it is back."];
  }
  const down = replicas.filter((r) => !alive.includes(r)).map(({ name }) => name);
  return down.length
    ? ["warn", "Operational, with fewer balancers.", `Unavailable: ${down.join(", ")}.`]
    : [
        "ok",
        "All servers are running.",
        "The database is responding, and all balancers are running.",
      ];
}

class MetricTile {
  constructor(label, unit, sample, value) {
    Object.assign(this, { sample, value });
    this.number = h("p", { class: "tile-value" });
    this.path = svg("path", { class: "spark-line" });
    this.area = svg("path", { class: "spark-area" });
    this.spark = sample
      ? svg(
          "svg",
          {
            class: "spark",
            viewBox: "0 0 120 32",
            preserveAspectRatio: "none",
            "aria-hidden": "true",
          },
          this.area,
          this.path,
        )
      : null;
    this.element = h(
      "div",
      { class: "card tile" },
      h(
        "p",
        { class: "tile-label" },
        label,
        unit ? h("span", { class: "faint" }, ` ${unit}`) : null,
      ),
      h("div", { class: "tile-row" }, this.number, this.spark),
    );
  }

  show(model) {
    setText(this.number, this.value(model.report));
    if (!this.sample) return;
    const points = model.metricPoints(this.sample);
    const to = model.report.at;
    const from = to - SPARK_SECONDS;
    const maximum = maxValue(points, from, to) || 1;
    const x = (at) => (((at - from) / SPARK_SECONDS) * 120).toFixed(1);
    const y = (value) => (30 - (value / maximum) * 27).toFixed(1);
    const line = linePath(points, { from, to, x, y, gap: 3, steps: false });
    setAttribute(this.path, "d", line);
    const firstPoint = points.find((point) => point.at >= from);
    const isUnbroken = firstPoint && !line.includes("M", 1);
    setAttribute(
      this.area,
      "d",
      isUnbroken && line
        ? `${line}L${x(points.at(-1).at)} 32L${line.slice(1).split(" ")[0]} 32Z`
        : "",
    );
  }
}

class GroupCard {
  constructor(group) {
    this.name = h("h2", { class: "group-name", id: `group-${group.name}` }, group.name);
    this.kind = h("span", { class: "faint small" }, group.kind);
    this.badge = h("span", { class: "badge dot" });
    this.leader = h("a", { class: "mono leader-link" });
    this.crown = h("span", { class: "crown" }, icon("crown"));
    this.noLeader = h("span", { class: "leader-none" }, "no leader");
    this.term = h("span", { class: "faint small" });
    this.bar = h("div", {});
    this.quorumText = h("span", { class: "small" });
    this.facts = ["Writes/s", "Write p99", "Committed", "Tables"].map((label) => {
      const value = h("dd", {});
      return { value, element: h("div", {}, h("dt", {}, label), value) };
    });
    this.element = h(
      "article",
      {
        class: "card group-card",
        "aria-labelledby": `group-${group.name}`,
        "data-group": group.name,
      },
      h(
        "div",
        { class: "row-s between" },
        h("div", { class: "group-title" }, this.name, this.kind),
        this.badge,
      ),
      h("p", { class: "group-leader" }, this.crown, this.leader, this.noLeader, this.term),
      h("div", { class: "group-quorum" }, this.bar, this.quorumText),
      h(
        "dl",
        { class: "facts" },
        this.facts.map((fact) => fact.element),
      ),
    );
  }

  update(group) {
    const tone = { full: "ok", reduced: "warn", lost: "bad" }[group.quorum];
    const labels = { full: "full quorum", reduced: "reduced", lost: "no majority" };
    setAttribute(this.badge, "class", `badge dot ${tone}`);
    setText(this.badge, labels[group.quorum]);
    setAttribute(this.element, "data-quorum", group.quorum);
    this.leader.hidden = !group.leader;
    this.crown.hidden = !group.leader;
    this.noLeader.hidden = Boolean(group.leader);
    if (group.leader) {
      setText(this.leader, group.leader);
      setAttribute(this.leader, "href", `#replicas/${encodeURIComponent(group.leader)}`);
    }
    const version = group.version === null ? "" : ` · version ${group.version}`;
    setText(this.term, `term ${group.term}${version}`);
    const bar = `${voterCount(group)} ${group.alive} ${group.majority}`;
    if (this.bar.dataset.shown !== bar) {
      this.bar.dataset.shown = bar;
      setChildren(this.bar, quorumBar(voterCount(group), group.alive, group.majority));
    }
    setText(this.quorumText, describeQuorum(group));
    const tables = { equal: "equal", unknown: "not compared", differ: "differ" };
    const values = [
      formatRate(group.writes_per_second),
      formatMilliseconds(group.write_p99_ms),
      formatInteger(group.commit),
      tables[group.digests],
    ];
    for (const [index, { value }] of this.facts.entries()) setText(value, values[index]);
    setAttribute(this.facts[3].value, "data-digests", group.digests);
  }
}
