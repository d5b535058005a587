// The status banner at the bottom of every shop page.

import { h, icon, setChildren } from "../lib/dom.js";
import { formatTime, isolateText } from "../lib/format.js";

/**
 * Set up the banner in `container`. Returns a function that updates it for the view with the given
 * name.
 */
export function statusBanner({ checkout, session, socket }, container) {
  let shownKey = "";

  function show(name) {
    const [key, make] = chooseBanner(name);
    if (key === shownKey) return;
    shownKey = key;
    setChildren(container, make?.());
  }

  function chooseBanner(name) {
    if (checkout.inProgress && name !== "checkout") {
      return [
        "undecided",
        () =>
          bannerLine(
            "warn",
            "clock",
            "Your order has been submitted but is not confirmed yet. ",
            h("a", { href: "/#/checkout" }, "Check status"),
          ),
      ];
    }
    if (session.externalChange !== null) return sessionBanner(...session.externalChange);
    const since = socket.since && formatTime(socket.since);
    switch (socket.state) {
      case "stale":
        return [
          `stale ${since}`,
          () =>
            bannerLine(
              "warn",
              "clock",
              `Stock and prices are as of ${since}. You can continue shopping.`,
            ),
        ];
      case "unavailable":
        return [
          "unavailable",
          () =>
            bannerLine(
              "warn",
              "clock",
              "The shop is slower than usual. You can keep browsing, and your changes will be " +
                "saved as soon as possible.",
            ),
        ];
      case "crowded":
        return [
          "crowded",
          () =>
            bannerLine(
              "warn",
              "info",
              "You have the shop open in many tabs. Reload this one to see updates.",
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
            bannerLine(
              "warn",
              "alert",
              `Not connected since ${since}. This page may be out of date. Nothing you entered ` +
                "has been lost. ",
              connect,
            ),
        ];
      }
      default:
        return ["", null];
    }
  }

  /** Return the banner for a login or logout in another tab. */
  function sessionBanner(before, now) {
    const text =
      now && !now.startsWith("~")
        ? `You logged in as ${isolateText(now)} in another tab, so ${isolateText(before)} is no ` +
          "longer logged in here. "
        : `${isolateText(before)} is no longer logged in. You logged out in another tab, or the ` +
          "session expired. ";
    const dismiss = () => {
      session.externalChange = null;
      session.changed();
    };
    return [
      text,
      () =>
        bannerLine(
          "warn",
          "user",
          text,
          h("button", { type: "button", class: "link-button", onclick: dismiss }, "OK"),
        ),
    ];
  }

  return show;
}

function bannerLine(className, iconName, ...text) {
  return h(
    "div",
    { class: `notice banner ${className}`, role: "region", "aria-label": "Shop status" },
    icon(iconName),
    h("div", {}, text),
  );
}
