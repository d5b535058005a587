// How the page shows what can be done to a replica. A test holds the names against
// cartnet/shop/api/admin_commands.py.

/** By name, the usual thing first.
 *
 *  `states` are those of a replica in which it is offered, with `chaos` only where the
 *  cluster allows that. What `takes` the replica away costs its group a vote.
 */
export const VERBS = {
  transfer: {
    label: "Make leader",
    icon: "crown",
    states: [],
    does: "becomes the leader in good order; writes wait for a moment",
  },
  resume: {
    label: "Resume",
    icon: "play",
    states: ["paused"],
    chaos: true,
    does: "goes on where it hung",
  },
  heal: {
    label: "Heal",
    icon: "link",
    states: ["unreachable"],
    chaos: true,
    does: "can be reached again and catches up",
  },
  restart: {
    label: "Restart",
    icon: "restart",
    states: ["alive", "paused", "unreachable"],
    takes: true,
    does: "stops and comes back at once; it catches up from the others",
  },
  kill: {
    label: "Kill",
    icon: "cross",
    states: ["alive", "paused", "unreachable"],
    takes: true,
    does: "stops at once, as in a crash; it catches up when it is started again",
  },
  start: {
    label: "Start",
    icon: "play",
    states: ["dead", "unreachable"],
    does: "comes back and catches up from the others",
  },
  pause: {
    label: "Pause",
    icon: "pause",
    states: ["alive"],
    chaos: true,
    takes: true,
    does: "hangs: it keeps its connections and answers nothing",
  },
  isolate: {
    label: "Isolate",
    icon: "cut",
    states: ["alive"],
    chaos: true,
    takes: true,
    does: "is cut off from everybody, without anybody being told",
  },
};
