// The badge that shows the state of the live connection, such as "Live" or "Reconnecting".

import { announce } from "./announce.js";
import { h, setAttribute, setText } from "./dom.js";
import { gettext } from "./i18n.js";

const STATES = {
  connecting: ["pill waiting", () => "Connecting"],
  live: ["pill ok", () => "Live"],
  stale: ["pill warn", () => "Not up to date"],
  unavailable: ["pill bad", () => "Partly unavailable"],
  crowded: ["pill warn", () => "Not live"],
  reconnecting: [
    "pill warn waiting",
    (socket) => (socket.seconds > 0 ? `Reconnecting in ${socket.seconds} s` : "Reconnecting"),
  ],
  offline: ["pill bad", () => "Offline"],
};

/**
 * Create the badge for `socket`.
 *
 * @param labels overrides the default text of some states
 * @param isOptional if true, the badge is hidden while the socket has never been able to connect
 */
export function connectionBadge(socket, { labels = {}, isOptional = false } = {}) {
  const element = h("span", { class: "pill", "data-state": "connecting", id: "connection" });
  let announcedState = "live";
  const show = () => {
    const [className, defaultLabel] = STATES[socket.state];
    const text = labels[socket.state] ?? defaultLabel(socket);
    setAttribute(element, "class", className);
    setAttribute(element, "data-state", socket.state);
    setText(element, text);
    element.hidden = isOptional && socket.isBlocked;
    if (!element.hidden && socket.state !== announcedState && socket.state !== "connecting") {
      announcedState = socket.state;
      announce(announcedState === "live" ? gettext("Connected, live.") : `${text}.`);
    }
  };
  socket.addEventListener("state", show);
  show();
  return element;
}
