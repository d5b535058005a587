// The page of one replica: its status, commands, replication lag and log.

import { h, setChildren, setText } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { icon, stateAppearance } from "../widgets/icons.js";
import { MoreMenu } from "../widgets/more_menu.js";
import { formatBytes, formatDuration, formatMilliseconds } from "../widgets/numbers.js";
import { capitalise } from "../widgets/words.js";
import { Chart } from "./chart.js";
import { CommandButtons, commandChoices, NO_CHAOS } from "./commands.js";
import { LogViewer } from "./log.js";
import { groupName, voterCount } from "./quorum.js";
import { showState } from "./replicas.js";

const LAG_SECONDS = 300;

const FACTS = [
  ["Address", (r) => r.address, true],
  ["Group", (r) => r.group, true],
  ["Runs in", (r) => (r.here ? "this process" : "another process"), true],
  ["Known leader", (r) => r.leader ?? "none"],
  ["Term", (r) => formatInteger(r.term)],
  ["Commit index", (r) => formatInteger(r.commit)],
  ["Applied", (r) => formatInteger(r.applied)],
  ["Log", (r) => `${formatInteger(r.first)} to ${formatInteger(r.last)}`],
  ["Lag in entries", (r) => (r.lag === null ? "–" : formatInteger(r.lag))],
  ["Digest", (r) => (r.digest ? String(r.digest).slice(0, 16) : "–")],
  ["Digest after entry", (r) => formatInteger(r.digest_index)],
  ["Format version", (r) => formatInteger(r.version)],
  ["Database", (r) => formatBytes(r.database_bytes)],
  ["Connections", (r) => formatInteger(r.connections)],
  ["Queue", (r) => formatInteger(r.queue_depth)],
  ["Writes", (r) => formatInteger(r.writes)],
  [
    "Write p50, p99",
    (r) => `${formatMilliseconds(r.write_p50_ms)}, ${formatMilliseconds(r.write_p99_ms)}`,
  ],
  ["Uptime", (r) => formatDuration(r.uptime_seconds)],
];

/** The view of the replica `name`. Call `stop()` to stop polling its log. */
export class ReplicaDetail {
  #shownState = null;

  constructor(model, socket, name) {
    this.model = model;
    this.name = name;
    this.title = name;
    this.badge = h("span", {});
    this.role = h("span", { class: "muted" });
    this.commands = new CommandButtons(model, { small: false });
    const menu = new MoreMenu();
    this.rareCommands = new CommandButtons(model, { small: false, element: menu.list });
    this.reason = h("p", { class: "faint small" }, NO_CHAOS);
    this.stopped = h("p", { class: "notice bad wrap-anywhere", role: "status" });
    this.facts = FACTS.map(([label, format, showWhenDown]) => {
      const value = h("dd", {});
      return { format, showWhenDown, value, element: h("div", {}, h("dt", {}, label), value) };
    });
    this.followers = h("ul", { class: "followers" });
    this.followersCard = h(
      "section",
      { class: "card card-pad stack-s" },
      h("h2", { class: "card-title" }, "Followers"),
      this.followers,
    );
    this.lag = new Chart({
      name: "replica-lag",
      title: "Lag in entries",
      integerAxis: true,
      format: (value) => formatInteger(value),
      axis: formatInteger,
      series: () => [{ key: `lag ${name}`, label: name, slot: 0 }],
      points: (key) => model.metricPoints(key),
    });
    this.log = new LogViewer(socket, name);
    this.missing = h(
      "div",
      { class: "card empty", hidden: true },
      h("p", {}, `There is no replica ${name}.`),
      h("a", { class: "button", href: "#replicas" }, "All replicas"),
    );
    this.body = h(
      "div",
      { class: "stack-l" },
      h("div", { class: "row" }, this.badge, this.role),
      this.stopped,
      h(
        "section",
        { "aria-label": "Actions", class: "stack-s" },
        h("div", { class: "row-s" }, this.commands.element, menu.element),
        this.reason,
      ),
      h(
        "div",
        { class: "detail-grid" },
        h(
          "section",
          { class: "card card-pad stack-s", "aria-label": "State" },
          h("h2", { class: "card-title" }, "State"),
          h(
            "dl",
            { class: "facts wide replica-facts" },
            this.facts.map((fact) => fact.element),
          ),
        ),
        this.followersCard,
        this.lag.element,
      ),
      this.log.element,
    );
    this.backLink = h("a", { class: "back-link", href: "#replicas" }, icon("back"), "All replicas");
    this.element = h("div", {}, this.missing, this.body);
    this.drawnAt = 0;
  }

  draw() {
    const { report } = this.model;
    if (!report) return;
    const replica = this.model.replica(this.name);
    this.missing.hidden = Boolean(replica);
    this.body.hidden = !replica;
    if (!replica) return;
    const appearance = stateAppearance(replica, this.model.isIsolated(this.name));
    if (this.#shownState !== appearance[2]) {
      this.#shownState = appearance[2];
      showState(this.badge, appearance);
    }
    const group = this.model.group(replica.group);
    const alive = replica.state === "alive";
    setText(
      this.role,
      alive
        ? `${replica.role} of ${groupName(group)}, term ${replica.term}`
        : `${groupName(group)} has ${group.alive} of ${voterCount(group)} without it`,
    );
    const problem = replica.stopped ?? replica.not_ready;
    this.stopped.hidden = !problem;
    setText(this.stopped, problem ? `${capitalise(problem)}.` : "");
    const choices = commandChoices(this.model, this.name);
    this.commands.show(this.name, choices.slice(0, 1));
    this.rareCommands.show(this.name, choices.slice(1));
    this.reason.hidden = report.chaos;
    for (const { format, showWhenDown, value } of this.facts) {
      setText(value, alive || showWhenDown ? format(replica) : "–");
    }
    this.followersCard.hidden = !replica.peers.length;
    this.#drawFollowers(replica.peers);
    // A leader has no lag, so show its followers instead of the chart.
    this.lag.element.hidden = replica.peers.length > 0;
    if (performance.now() - this.drawnAt > 900) {
      this.drawnAt = performance.now();
      this.lag.draw(report.at, LAG_SECONDS);
    }
    this.log.start();
  }

  #drawFollowers(peers) {
    const signature = JSON.stringify(peers);
    if (this.followers.dataset.signature === signature) return;
    this.followers.dataset.signature = signature;
    setChildren(
      this.followers,
      peers.map(({ name, match, lag }) =>
        h(
          "li",
          {},
          h("a", { class: "mono", href: `#replicas/${encodeURIComponent(name)}` }, name),
          h(
            "span",
            { class: "muted small" },
            `has entries up to ${formatInteger(match)}, ` +
              (lag ? `${formatInteger(lag)} behind` : "up to date"),
          ),
        ),
      ),
    );
  }

  stop() {
    this.log.stop();
  }
}
