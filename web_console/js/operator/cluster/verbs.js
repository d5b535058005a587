// The labels and descriptions of replica commands. A test checks their names against
// cartnet/shop/api/admin_commands.py.

/**
 * The commands by name, in display order.
 *
 * `states` lists the replica states in which a command is offered. A `chaos` command is offered
 * only if the cluster allows those. `removesVote` marks a command that takes the replica out of its
 * group's majority.
 */
export const VERBS = {
  transfer: {
    label: "Make leader",
    icon: "crown",
    states: [],
    effectText: "will take over as leader. Writes will pause briefly",
  },
  resume: {
    label: "Resume",
    icon: "play",
    states: ["paused"],
    chaos: true,
    effectText: "will resume from where it was paused",
  },
  heal: {
    label: "Heal",
    icon: "link",
    states: ["unreachable"],
    chaos: true,
    effectText: "will be reconnected and will catch up",
  },
  restart: {
    label: "Restart",
    icon: "restart",
    states: ["alive", "paused", "unreachable"],
    removesVote: true,
    effectText: "will restart and catch up from the other replicas",
  },
  kill: {
    label: "Kill",
    icon: "cross",
    states: ["alive", "paused", "unreachable"],
    removesVote: true,
    effectText: "will stop immediately, as in a crash. It will catch up when it is started again",
  },
  start: {
    label: "Start",
    icon: "play",
    states: ["dead", "unreachable"],
    effectText: "will start and catch up from the other replicas",
  },
  pause: {
    label: "Pause",
    icon: "pause",
    states: ["alive"],
    chaos: true,
    removesVote: true,
    effectText: "will hang. It will keep its connections open but stop responding",
  },
  isolate: {
    label: "Isolate",
    icon: "cut",
    states: ["alive"],
    chaos: true,
    removesVote: true,
    effectText: "will be cut off from the network without warning",
  },
};
