// What an action does to a group's majority, said before it is done.

import { VERBS } from "./verbs.js";

/** What stops for whom while a group has no majority. */
const LOST = {
  shard: "carts and orders of its users cannot change until one is back",
  inventory: "nobody can check out and no stock can change until one is back",
  balancer: "nobody can register, and names not met before cannot log in, " + "until one is back",
};

/** What to call a group in a sentence: "it" would be another word. */
export function groupName({ kind, name }) {
  return kind === "inventory" ? "the inventory" : name;
}

/** How many members of a group make its majorities: not those that are still joining. */
export function voters({ members, learners = [] }) {
  return members.length - learners.length;
}

/** A text that begins a sentence. */
export function sentence(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** The commands to offer for `replica`, given whether chaos is allowed. */
export function offered(replica, chaos) {
  return Object.entries(VERBS)
    .filter(([, verb]) => verb.states.includes(replica.state) && (chaos || !verb.chaos))
    .map(([command]) => command);
}

/** Say what `command` does to the group: sentences, and counts of the living.
 *
 *  `loses` is true where a majority is there now and would be gone.
 */
export function effect(command, replica, group) {
  const before = group.alive;
  const lives = replica.state === "alive";
  const { takes, does } = VERBS[command];
  let after = before;
  const vote = replica.role === "learner" || group.learners?.includes(replica.name) ? 0 : 1;
  if (lives && takes) after -= vote;
  else if (!lives && command !== "kill") after += vote;
  return {
    after,
    loses: before >= group.majority && after < group.majority,
    does: `${replica.name} ${does}.`,
    quorum: quorum(command, group, before, after),
    election:
      lives && takes && group.leader === replica.name && after >= group.majority
        ? `It leads ${groupName(group)}: another is elected, and what is asked of the group` +
          " waits that long."
        : "",
  };
}

function quorum(command, group, before, after) {
  const { majority, kind } = group;
  const size = voters(group);
  const moment = command === "restart" && after < before;
  // Names of shards stay as they are: s1, not S1.
  const name = kind === "inventory" ? sentence(groupName(group)) : group.name;
  const counts = `${name} will have ${after} of ${size}` + (moment ? " for a moment" : "");
  if (after < majority && before < majority) {
    return `${counts}: it still has no majority, ${LOST[kind]}.`;
  }
  if (after < majority) return `${counts}: it loses its majority, ${LOST[kind]}.`;
  if (before < majority) return `${counts}: it has a majority again.`;
  if (after === size) return `${counts}: all of it.`;
  return `${counts}: it keeps its majority.`;
}

/** In words how a group stands: the text beside its quorum bar. */
export function standing(group) {
  const { alive, majority, members } = group;
  const size = voters(group);
  if (alive < majority) return `no majority: ${alive} of ${size} alive`;
  if (alive === members.length) return `all ${alive} alive`;
  if (alive === size) return `${alive} alive, ${members.length - size} joining`;
  const spare = alive - majority;
  return `${alive} of ${size} alive, ` + (spare ? `${spare} may still fail` : "none may fail now");
}
