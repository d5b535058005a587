// @ts-check
// The lines for cartnet.ini that the owner copies for whoever runs her server.

import { STRIPE_EVENTS, STRIPE_WEBHOOK } from "../../../generated/constants.js";
import { copyButton } from "../../lib/clipboard.js";
import { h } from "../../lib/dom.js";

const MAIL_SECTION = `[mail]
server = mail.example
user = shop@example
password = ...
from = shop@example
owner = you@example`;

const STRIPE_EVENT_LINES = STRIPE_EVENTS.join("\n# ");
const STRIPE_SECTION = `[stripe]
secret_key = sk_live_...
webhook_secret = whsec_...
# The secret is that of this webhook endpoint, to be added in Stripe's dashboard:
# ${location.origin}${STRIPE_WEBHOOK}
# It needs these snapshot events:
# ${STRIPE_EVENT_LINES}`;

export function mailLines() {
  return serverLines(
    "Your customers get no emails yet. Ask your email provider for its SMTP details",
    MAIL_SECTION,
  );
}

export function stripeLines() {
  return serverLines("Get the secret key and a webhook's secret from Stripe", STRIPE_SECTION);
}

/** @param {string} source says where to get the values @param {string} lines */
function serverLines(source, lines) {
  return h(
    "div",
    { class: "stack-s server-lines" },
    h(
      "p",
      {},
      `${source}, and give them to whoever runs your server, with the lines below. `,
      "The lines go into ",
      h("code", {}, "cartnet.ini"),
      ", and take effect after a restart.",
    ),
    h("pre", { tabindex: "0" }, lines),
    h("div", {}, copyButton(lines, "Copy lines")),
  );
}
