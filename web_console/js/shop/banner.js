// What a customer has to know just now, in a line at the foot of every page.

import { fill, h, icon } from "../lib/dom.js";
import { clock, isolated } from "../lib/format.js";

/** Returns what shows the line that fits; `name` is that of the view. */
export function banner({ checkout, session, socket }, place) {
  let shown = "";

  function show(name) {
    const [key, make] = wanted(name);
    if (key === shown) return;
    shown = key;
    fill(place, make?.());
  }

  function wanted(name) {
    if (checkout.undecided && name !== "checkout") {
      return [
        "undecided",
        () =>
          line(
            "warn",
            "clock",
            "Your order is on its way, but not confirmed yet. ",
            h("a", { href: "/#/checkout" }, "See how it stands"),
          ),
      ];
    }
    if (session.elsewhere !== null) return other(...session.elsewhere);
    const since = socket.since && clock(socket.since);
    switch (socket.state) {
      case "stale":
        return [
          `stale ${since}`,
          () =>
            line("warn", "clock", `Stock and prices are as of ${since}. You can go on shopping.`),
        ];
      case "unavailable":
        return [
          "unavailable",
          () =>
            line(
              "warn",
              "clock",
              "The shop takes longer than usual. You can look around; what you change is saved as soon as it can be.",
            ),
        ];
      case "crowded":
        return [
          "crowded",
          () =>
            line(
              "warn",
              "info",
              "You have the shop open in many tabs. Reload this one to see what is new.",
            ),
        ];
      case "offline":
      case "reconnecting": {
        const connect = h(
          "button",
          { type: "button", class: "link-button", onclick: () => socket.retryNow() },
          "Connect now",
        );
        return [
          `${socket.state} ${since}`,
          () =>
            line(
              "warn",
              "alert",
              `Not connected since ${since}. What you see is as of then; nothing you typed is lost. `,
              connect,
            ),
        ];
      }
      default:
        return ["", null];
    }
  }

  /** Another tab has logged in or out. */
  function other(before, now) {
    const words =
      now && !now.startsWith("~")
        ? `Another tab has logged in as ${isolated(now)}: this one is ${isolated(now)}'s now, not ${isolated(before)}'s. `
        : `${isolated(before)} is not logged in any more: another tab has logged out, or the session has ended. `;
    const done = () => {
      session.elsewhere = null;
      session.changed();
    };
    return [
      words,
      () =>
        line(
          "warn",
          "user",
          words,
          h("button", { type: "button", class: "link-button", onclick: done }, "All right"),
        ),
    ];
  }

  return show;
}

function line(look, picture, ...words) {
  return h(
    "div",
    { class: `notice banner ${look}`, role: "region", "aria-label": "State of the shop" },
    icon(picture),
    h("div", {}, words),
  );
}
