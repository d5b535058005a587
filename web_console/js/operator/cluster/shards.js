// The table of shards with its commands, and the notice that the order feed waits for a shard.

import { api } from "../../lib/api.js";
import { h, KeyedList, setAttribute, setChildren, setText } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { toast } from "../../lib/toast.js";
import { warningNotice } from "../widgets/error_notice.js";
import { openFormDialog, TextField } from "../widgets/form_dialog.js";
import { icon } from "../widgets/icons.js";
import { formatBytes, formatMilliseconds, formatRate } from "../widgets/numbers.js";
import { attempt } from "../widgets/requests.js";
import { section, table } from "../widgets/sections.js";
import { capitalise } from "../widgets/words.js";

const TONES = { open: "ok", closed: "warn", joining: "accent", lost: "bad" };

/** Each figure's heading, and a function that formats it or returns nothing if it is unknown. */
const FIGURES = {
  Users: ({ users }) => users !== null && formatInteger(users),
  "Writes/s": ({ leader, group }) => leader && formatRate(group.writes_per_second),
  "Write p99": ({ leader, group }) => leader && formatMilliseconds(group.write_p99_ms),
  Database: ({ leader }) => leader && formatBytes(leader.database_bytes),
};

const COMMANDS = {
  close: {
    label: "Close",
    isOffered: ({ state }) => state === "open",
    effect: "It will get no new users, and will keep serving those that it has.",
  },
  open: {
    label: "Open",
    isOffered: ({ state }) => state === "closed" || state === "lost",
    effect: "It will get new users again, as long as its replicas are running.",
  },
  lose: {
    label: "Declare lost",
    isOffered: ({ state, group }) => state !== "not added" && group && !group.leader,
    effect:
      "Do this only if its data is gone for good. The order event stream will skip it, and " +
      "webhooks and mail will never get its undelivered events. Anyone will be able to register " +
      "its customers' usernames again.",
  },
};

/** Return whether a group of a cluster report serves users. A shard that never opened does not. */
export function isInService({ shards }, group) {
  const shard = shards.find(({ name }) => name === group.name);
  return !shard || shard.state === "open" || shard.state === "closed";
}

/** The card that lists the shards (`element`), and the `notice` about the order feed. */
export class Shards {
  constructor(model) {
    this.model = model;
    const list = table("Shards", ["Shard", "State", ...Object.keys(FIGURES), ""], []);
    this.rows = new KeyedList(
      list.querySelector("tbody"),
      ({ name }) => name,
      ({ name }) => new ShardRow(name, (shard) => this.#showTakenNames(shard)),
    );
    this.takenNames = h("div", { class: "card-pad", role: "status", hidden: true });
    this.element = section(
      "shards",
      "Shards",
      "New users go to the open shards at random, and stay there.",
      h("div", {}, list, this.takenNames),
      h("button", { type: "button", class: "button small", onclick: addShard }, "Add shard"),
    );
    this.waitingFor = h("span", { class: "title", id: "feed-title" });
    this.notice = h(
      "section",
      { "aria-labelledby": "feed-title", hidden: true },
      h(
        "div",
        { class: "notice warn" },
        icon("warning"),
        h(
          "p",
          {},
          this.waitingFor,
          " Webhooks and mail pause at the next event from there, and nothing is lost. Start the ",
          "replicas again. If their data is gone for good, choose “Declare lost” under Shards.",
        ),
      ),
    );
  }

  /** Show the usernames that a shard gave up when it returned, if there are any. */
  #showTakenNames({ name, taken_usernames: taken = [] }) {
    this.takenNames.hidden = taken?.length === 0;
    const title = `Usernames were registered again while ${name} was lost`;
    if (taken === null) {
      const retry = () =>
        attempt(async () => {
          this.#showTakenNames(await api("POST", `/cluster/shards/${name}/open`));
        }, toastError);
      const button = h("button", { type: "button", class: "button small", onclick: retry }, "List");
      const text = "They can be listed once the shard is open.";
      setChildren(this.takenNames, warningNotice(title, text, button));
      return;
    }
    const text =
      `The new accounts keep them: ${taken.join(", ")}. The old accounts are closed, and their ` +
      "orders are kept.";
    setChildren(this.takenNames, warningNotice(title, text));
  }

  show(report) {
    const shards = report.shards.map((shard) => {
      const group = this.model.group(shard.name);
      return { ...shard, group, leader: group && this.model.replica(group.leader) };
    });
    this.element.hidden = !shards.length;
    this.rows.show(shards);
    // An election alone is too brief for a notice.
    const awaited = shards.filter(
      ({ group }) =>
        group &&
        isInService(report, group) &&
        (group.quorum === "lost" || group.silence === "stopped"),
    );
    this.notice.hidden = !awaited.length;
    const names = awaited.map(({ name }) => name).join(" and ");
    setText(this.waitingFor, `The order event stream is waiting for ${names}.`);
  }
}

class ShardRow {
  constructor(name, onChanged) {
    this.badge = h("span", {});
    this.figures = Object.keys(FIGURES).map((label) => h("td", { "data-label": label }));
    this.buttons = Object.entries(COMMANDS).map(([command, { label }]) =>
      h(
        "button",
        {
          type: "button",
          class: "button small",
          onclick: () => confirmCommand(command, name, onChanged),
        },
        label,
        h("span", { class: "visually-hidden" }, ` ${name}`),
      ),
    );
    this.element = h(
      "tr",
      { "data-shard": name },
      h("th", { scope: "row", class: "mono" }, name),
      h("td", { "data-label": "State" }, this.badge),
      this.figures,
      h("td", { "data-label": "" }, h("div", { class: "row-s" }, this.buttons)),
    );
  }

  update(shard) {
    setAttribute(this.badge, "class", `badge dot ${TONES[shard.state] ?? ""}`);
    setText(this.badge, shard.state);
    Object.values(FIGURES).forEach((format, index) => {
      setText(this.figures[index], format(shard) || "–");
    });
    Object.values(COMMANDS).forEach(({ isOffered }, index) => {
      this.buttons[index].hidden = !isOffered(shard);
    });
  }
}

function confirmCommand(command, name, onChanged) {
  const { label, effect } = COMMANDS[command];
  const danger = command === "lose";
  const check = (text) => (text === name ? null : "The name does not match.");
  openFormDialog({
    title: danger ? `Declare ${name} lost?` : `${label} ${name}?`,
    description: effect,
    fields: danger ? [new TextField("typed", `Type ${name} to confirm`, { check })] : [],
    confirmLabel: label,
    danger,
    send: () => api("POST", `/cluster/shards/${name}/${command}`),
    done: (shard) => {
      toast(`Shard ${name} is ${shard.state}.`);
      onChanged(shard);
    },
  });
}

/** Open the dialog for a new shard, filled in with the server's suggestion. */
async function addShard() {
  const listing = await attempt(() => api("GET", "/cluster/shards"), toastError);
  if (!listing) return;
  const { next } = listing;
  openFormDialog({
    title: "Add a shard",
    description: next.starts_here
      ? "The ports below are free, and this server will start the replicas. The shop stays open."
      : "The shard opens once its replicas run. A server that runs all of its host's shards starts " +
        "them by itself. Start any others with a configuration that names the new shard.",
    fields: [
      new TextField("name", "Name", { value: next.name, missing: "Enter a name." }),
      new TextField("addresses", "Replica addresses", {
        value: next.addresses.join("\n"),
        lines: 3,
        hint: "One HOST:PORT on each line.",
        missing: "Enter at least one address.",
      }),
    ],
    confirmLabel: "Add shard",
    send: ({ name, addresses }) =>
      api("POST", "/cluster/shards", { body: { name, addresses: addresses.split(/[\s,]+/) } }),
    done: ({ name }) => toast(`Added shard ${name}.`),
  });
}

function toastError(error) {
  toast(`${capitalise(error.message)}.`);
}
