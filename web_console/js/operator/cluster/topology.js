// The topology diagram: groups, replicas, leaders and animated heartbeats.

import { h, KeyedList, setAttribute, setText, svg } from "../../lib/dom.js";
import { icon, iconPath, stateAppearance } from "../widgets/icons.js";
import { usesPostgres } from "./model.js";
import { describeQuorum, groupName } from "./quorum.js";
import { layOutGroups, NODE_RADIUS } from "./topology_layout.js";

const HIT_RADIUS = NODE_RADIUS + 12;
const BEAT_MS = 650;
const CHANGE_SHOWN_MS = 5000;
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** The diagram. `onreplica(name, element)` is called when the user selects a replica. */
export class Topology {
  #motionPaused = false;
  #animatedReport = 0;

  constructor(model, onreplica) {
    this.model = model;
    this.links = svg("g", { class: "topo-links" });
    this.boxes = svg("g", {});
    this.edges = svg("g", { class: "topo-edges" });
    this.pulses = svg("g", { class: "topo-pulses", "aria-hidden": "true" });
    this.nodes = svg("g", {});
    this.svg = svg(
      "svg",
      { class: "topo", role: "group", "aria-label": "The cluster" },
      this.links,
      this.boxes,
      this.edges,
      this.pulses,
      this.nodes,
    );
    this.container = h("div", { class: "topo-room" }, this.svg);
    this.pause = h("button", {
      type: "button",
      class: "button small quiet",
      "aria-pressed": "false",
      onclick: () => this.#setMotionPaused(!this.#motionPaused),
    });
    this.legend = h("div", { class: "row-s" }, legend(), this.pause);
    this.element = h(
      "section",
      { class: "card topology", "aria-labelledby": "topo-title" },
      h(
        "header",
        { class: "card-head" },
        h("h2", { id: "topo-title", class: "card-title" }, "Topology"),
        this.legend,
      ),
      this.container,
    );
    this.groupList = new KeyedList(
      this.boxes,
      (g) => g.name,
      (g) => new GroupBox(g),
    );
    this.edgeList = new KeyedList(
      this.edges,
      (e) => e.key,
      () => new Edge(),
    );
    this.nodeList = new KeyedList(
      this.nodes,
      (r) => r.name,
      (r) => new ReplicaNode(r, onreplica),
    );
    this.#setMotionPaused(reducedMotion.matches);
    reducedMotion.addEventListener("change", () => this.#setMotionPaused(reducedMotion.matches));
    new ResizeObserver(() => this.draw()).observe(this.container);
  }

  draw() {
    const { report } = this.model;
    const width = Math.floor(this.container.clientWidth);
    if (!report || width === 0) return;
    const layout = layOutGroups(report.groups, width);
    // On PostgreSQL, balancers have no leader and do not talk to each other.
    const onPostgres = usesPostgres(report);
    this.legend.hidden = onPostgres;
    setAttribute(this.svg, "viewBox", `0 0 ${layout.width} ${layout.height}`);
    setAttribute(this.svg, "height", layout.height);
    setAttribute(this.svg, "width", layout.width);
    this.#drawLinks(report, layout);
    this.groupList.show(
      report.groups.map((group) => ({ ...group, onPostgres, box: layout.boxes.get(group.name) })),
    );
    const replicas = report.replicas.filter((r) => layout.boxes.has(r.group));
    this.nodeList.show(
      replicas.map((replica) => ({
        ...replica,
        at: layout.boxes.get(replica.group).nodes.get(replica.name),
        isolated: this.model.isIsolated(replica.name),
        ...(onPostgres
          ? { role: "balancer", isLeader: false }
          : { isLeader: this.model.group(replica.group).leader === replica.name }),
      })),
    );
    const edges = onPostgres ? [] : this.#edges(report, layout);
    this.edgeList.show(edges);
    this.#animateHeartbeats(edges);
  }

  #edges(report, layout) {
    return report.groups.flatMap((group) => {
      const { nodes } = layout.boxes.get(group.name);
      const from = group.leader ?? group.members[0];
      return group.members
        .filter((name) => name !== from)
        .map((name) => ({
          key: name,
          from: nodes.get(from),
          to: nodes.get(name),
          connected: group.leader !== null && this.model.replica(name)?.state === "alive",
          hasLeader: group.leader !== null,
        }));
    });
  }

  #drawLinks(report, { boxes, linked }) {
    const boxesOf = (kind) =>
      report.groups.filter((g) => g.kind === kind).map((g) => boxes.get(g.name));
    const [balancer] = boxesOf("balancer");
    const [inventory] = boxesOf("inventory");
    const paths = linked
      ? boxesOf("shard").flatMap((shard) => [curve(balancer, shard), curve(shard, inventory)])
      : [];
    while (this.links.children.length > paths.length) this.links.lastChild.remove();
    paths.forEach((d, index) => {
      const path = this.links.children[index] ?? this.links.appendChild(svg("path"));
      setAttribute(path, "d", d);
    });
  }

  /** Animate a heartbeat from each leader to its live followers, once per report. */
  #animateHeartbeats(edges) {
    if (this.#animatedReport === this.model.reportCount) return;
    this.#animatedReport = this.model.reportCount;
    if (this.#motionPaused || document.hidden || this.model.isStale) return;
    for (const { from, to, connected } of edges) {
      if (!connected) continue;
      const dot = svg("circle", { class: "pulse", r: 3 });
      this.pulses.append(dot);
      const { start, end } = visibleSegment(from, to);
      const animation = dot.animate(
        [
          { transform: `translate(${start.x}px, ${start.y}px)`, opacity: 0 },
          { opacity: 1, offset: 0.2 },
          { opacity: 1, offset: 0.8 },
          { transform: `translate(${end.x}px, ${end.y}px)`, opacity: 0 },
        ],
        { duration: BEAT_MS, easing: "ease-in-out" },
      );
      animation.onfinish = () => dot.remove();
      animation.oncancel = animation.onfinish;
    }
  }

  #setMotionPaused(paused) {
    this.#motionPaused = paused;
    this.element.classList.toggle("still", paused);
    this.pause.setAttribute("aria-pressed", String(paused));
    this.pause.replaceChildren(
      icon(paused ? "play" : "pause"),
      paused ? "Show motion" : "Pause motion",
    );
    if (paused) this.pulses.replaceChildren();
  }
}

class GroupBox {
  constructor() {
    this.frame = svg("rect", { rx: 14 });
    this.name = svg("text", { class: "topo-name", y: 27 });
    this.kind = svg("tspan", { class: "topo-kind", dx: 8 });
    this.label = document.createTextNode("");
    this.name.append(this.label, this.kind);
    this.term = svg("text", { class: "topo-term", "text-anchor": "end", y: 27 });
    this.quorumText = svg("text", { class: "topo-standing", y: 46 });
    this.element = svg(
      "g",
      { class: "topo-group" },
      this.frame,
      this.name,
      this.term,
      this.quorumText,
    );
  }

  update(group) {
    const { box } = group;
    setAttribute(this.element, "transform", `translate(${box.x} ${box.y})`);
    setAttribute(
      this.element,
      "class",
      `topo-group ${group.quorum}${group.leader || group.onPostgres ? "" : " leaderless"}`,
    );
    setAttribute(this.frame, "width", box.width);
    setAttribute(this.frame, "height", box.height);
    setText(this.label, group.name);
    setText(this.kind, group.kind);
    setAttribute(this.name, "x", 16);
    setAttribute(this.term, "x", box.width - 16);
    setText(this.term, group.leader && !group.onPostgres ? `term ${group.term}` : "");
    setAttribute(this.quorumText, "x", 16);
    const electing = !group.leader && !group.onPostgres && group.quorum !== "lost";
    setText(
      this.quorumText,
      electing
        ? "electing a leader"
        : group.onPostgres
          ? `${group.alive} of ${group.members.length} alive`
          : describeQuorum(group),
    );
  }
}

class Edge {
  constructor() {
    this.element = svg("line", { class: "topo-edge" });
  }

  update({ from, to, connected, hasLeader }) {
    const { start, end } = visibleSegment(from, to);
    setAttribute(
      this.element,
      "class",
      `topo-edge${connected ? " connected" : ""}${hasLeader ? "" : " leaderless"}`,
    );
    setAttribute(this.element, "x1", start.x);
    setAttribute(this.element, "y1", start.y);
    setAttribute(this.element, "x2", end.x);
    setAttribute(this.element, "y2", end.y);
  }
}

class ReplicaNode {
  #wasLeader = null;
  #changedAt = -Infinity;

  constructor(replica, onreplica) {
    this.name = replica.name;
    this.caption = svg("text", {});
    this.hit = svg("rect", {
      class: "node-hit",
      x: -HIT_RADIUS,
      y: -HIT_RADIUS - 12,
      height: 2 * HIT_RADIUS + 24,
    });
    this.badge = svg("path", {});
    this.badgeBox = svg(
      "g",
      { class: "node-badge", transform: "translate(17 -17)" },
      svg("circle", { r: 10 }),
      svg("g", { transform: "translate(-6.5 -6.5) scale(.54)" }, this.badge),
    );
    this.element = svg(
      "g",
      {
        class: "node",
        tabindex: "0",
        role: "button",
        "aria-haspopup": "dialog",
        "aria-expanded": "false",
        "data-replica": replica.name,
      },
      this.hit,
      svg("circle", { class: "node-focus", r: NODE_RADIUS + 8 }),
      svg("circle", { class: "node-burst", r: NODE_RADIUS }),
      svg("circle", { class: "node-ring", r: NODE_RADIUS + 5 }),
      svg("circle", { class: "node-body", r: NODE_RADIUS }),
      svg(
        "g",
        { class: "node-crown", transform: `translate(-12 ${-NODE_RADIUS - 25})` },
        svg("path", { d: iconPath("crown") }),
      ),
      svg("text", { class: "node-name", y: 4 }, replica.name),
      this.badgeBox,
      " ", // Keeps the name and the caption apart when they are read as text.
      this.caption,
    );
    this.element.addEventListener("click", () => onreplica(this.name, this.element));
    this.element.addEventListener("keydown", (event) => {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      onreplica(this.name, this.element);
    });
  }

  update({ state, role, group, term, at, isolated, isLeader, lag, ...rest }) {
    const [iconName, , stateLabel] = stateAppearance({ state }, isolated);
    const caption = state === "alive" ? (isLeader ? "leader" : role) : stateLabel;
    setAttribute(this.element, "transform", `translate(${at.x} ${at.y})`);
    if (this.#wasLeader !== null && this.#wasLeader !== isLeader)
      this.#changedAt = performance.now();
    const changedRecently = performance.now() - this.#changedAt < CHANGE_SHOWN_MS;
    setAttribute(
      this.element,
      "class",
      `node ${state} ${role}${isLeader ? " leads" : ""}${
        changedRecently ? (isLeader ? " crowned" : " fell") : ""
      }`,
    );
    this.#wasLeader = isLeader;
    this.badgeBox.toggleAttribute("hidden", !iconName);
    if (iconName) setAttribute(this.badge, "d", iconPath(iconName));
    setText(this.caption, caption);
    setAttribute(this.hit, "width", at.labelBeside ? 4 * HIT_RADIUS : 2 * HIT_RADIUS);
    setAttribute(this.caption, "class", `node-caption${at.labelBeside ? " aside" : ""}`);
    setAttribute(this.caption, "x", at.labelBeside ? NODE_RADIUS + 13 : 0);
    setAttribute(this.caption, "y", at.labelBeside ? 4 : NODE_RADIUS + 19);
    const behind = lag ? `, ${lag} entries behind` : "";
    setAttribute(
      this.element,
      "aria-label",
      state === "alive"
        ? `${rest.name}, ${caption} of ${groupName({ name: group })}, alive, term ${term}${behind}`
        : `${rest.name}, ${caption} replica of ${groupName({ name: group })}`,
    );
  }
}

function legend() {
  return h(
    "p",
    { class: "topo-legend faint small" },
    h("span", {}, icon("crown"), "leader"),
    h("span", {}, h("span", { class: "legend-dot" }), "heartbeat"),
  );
}

function curve(from, to) {
  const x1 = from.x + from.width;
  const y1 = from.y + from.height / 2;
  const y2 = to.y + to.height / 2;
  const middle = (x1 + to.x) / 2;
  return `M${x1} ${y1}C${middle} ${y1} ${middle} ${y2} ${to.x} ${y2}`;
}

/** Return the part of the line between two replicas that lies outside their circles. */
function visibleSegment(from, to) {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const x = ((to.x - from.x) / length) * (NODE_RADIUS + 7);
  const y = ((to.y - from.y) / length) * (NODE_RADIUS + 7);
  return { start: { x: from.x + x, y: from.y + y }, end: { x: to.x - x, y: to.y - y } };
}
