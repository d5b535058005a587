// Describes a group's majority, and predicts how a command would affect it.

import { capitalise } from "../widgets/words.js";
import { VERBS } from "./verbs.js";

/** The consequence of losing the majority, for each kind of group. */
const CONSEQUENCES = {
  shard: "so its customers cannot change their carts or orders until a replica is back",
  inventory: "so checkouts and stock changes fail until a replica is back",
  balancer: "so registration and logins with uncached usernames fail until a replica is back",
};

/**
 * Return a group's name for use in a sentence. The inventory's real name, "it", would be confusing.
 */
export function groupName({ name }) {
  return name === "it" ? "the inventory" : name;
}

/** Return the number of voting members in a group. Learners do not count. */
export function voterCount({ members, learners }) {
  return members.length - learners.length;
}

/** Return the commands that apply to `replica`. `chaos` is true if chaos commands are enabled. */
export function availableCommands(replica, chaos) {
  return Object.entries(VERBS)
    .filter(
      ([, definition]) => definition.states.includes(replica.state) && (chaos || !definition.chaos),
    )
    .map(([command]) => command);
}

/**
 * Predict the effect of `command` on a group, as sentences and as the number of live voters `after`
 * it.
 *
 * `losesMajority` is true if the group has a majority now and would lose it.
 */
export function predictEffect(command, replica, group) {
  const before = group.alive;
  const isAlive = replica.state === "alive";
  const { removesVote, effectText } = VERBS[command];
  let after = before;
  const vote = replica.role === "learner" || group.learners.includes(replica.name) ? 0 : 1;
  if (isAlive && removesVote) after -= vote;
  else if (!isAlive && command !== "kill") after += vote;
  return {
    after,
    losesMajority: before >= group.majority && after < group.majority,
    effectText: `${replica.name} ${effectText}.`,
    quorum: describeQuorumChange(command, group, before, after),
    election:
      isAlive && removesVote && group.leader === replica.name && after >= group.majority
        ? `It is the leader of ${groupName(group)}. Requests will wait until a new leader is ` +
          "elected."
        : "",
  };
}

function describeQuorumChange(command, group, before, after) {
  const { majority, kind } = group;
  const size = voterCount(group);
  const isTemporary = command === "restart" && after < before;
  // Do not capitalise shard names: s1, not S1.
  const name = kind === "inventory" ? capitalise(groupName(group)) : group.name;
  const counts =
    `${name} will have ${after} of ${size} ` + `replicas${isTemporary ? " for a moment" : ""}`;
  if (after < majority && before < majority) {
    return `${counts}: it still has no majority, ${CONSEQUENCES[kind]}.`;
  }
  if (after < majority) return `${counts}: it loses its majority, ${CONSEQUENCES[kind]}.`;
  if (before < majority) return `${counts}: it has a majority again.`;
  if (after === size) return `${counts}: the group is complete.`;
  return `${counts}: it keeps its majority.`;
}

/** Describe a group's quorum, for the text beside its quorum bar. */
export function describeQuorum(group) {
  const { alive, majority, members } = group;
  const size = voterCount(group);
  if (alive < majority) return `no majority: ${alive} of ${size} alive`;
  if (alive === members.length) return `all ${alive} alive`;
  if (alive === size) return `${alive} alive, ${members.length - size} joining`;
  const spare = alive - majority;
  const margin = spare ? `${spare} to spare` : "none to spare";
  return `${alive} of ${size} alive, ${margin}`;
}
