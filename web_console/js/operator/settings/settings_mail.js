// The section of the Settings view that sends a test email, and lists undelivered ones.

import { api, newIdempotencyKey } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { UndeliveredMail } from "../orders/undelivered_mail.js";
import { errorNotice } from "../widgets/error_notice.js";
import { TextField } from "../widgets/form_dialog.js";
import { icon } from "../widgets/icons.js";
import { Submission } from "../widgets/requests.js";

export function mailSection({ shop, account }) {
  const undelivered = new UndeliveredMail(shop);
  const submission = new Submission();
  const send = () => submission.run(button, sendTestMail, showError);
  const to = new TextField("to", "Send a test email to", {
    hint: "Leave this empty to send it to the shop's owner.",
    inputmode: "email",
    onkeydown: (event) => {
      if (event.key !== "Enter") return;
      event.preventDefault(); // The form would save the settings.
      send();
    },
  });
  const button = h("button", { type: "button", class: "button", onclick: send }, "Send test email");
  const result = h("div", { role: "status" });

  async function sendTestMail() {
    setChildren(result, h("p", { class: "muted" }, "Waiting for the mail server …"));
    const request = { body: { to: to.value }, key: newIdempotencyKey() };
    let check;
    do check = await api("POST", "/mail/test", request);
    while (check.state === "sending");
    setChildren(result, check.state === "accepted" ? acceptedNotice(check) : failedNotice(check));
  }

  function showError(error) {
    const isAboutAddress = error.code === "bad_request" && error.message.startsWith("to ");
    if (isAboutAddress) to.showError("Enter a valid email address.");
    setChildren(result, !isAboutAddress && errorNotice(error, { read: true }));
  }

  return {
    description:
      "Check that your shop's emails arrive. If they do not, show the result to whoever runs your server.",
    fields: [],
    content: [to.element, h("div", {}, button), result],
    below: undelivered.element,
    opened() {
      if (account.hasPermission("orders")) undelivered.load();
    },
  };
}

function acceptedNotice({ to }) {
  return notice(
    "ok",
    "check",
    ["The mail server accepted the email to ", h("bdi", {}, to)],
    h(
      "p",
      {},
      "Check that it arrives, and not as spam. If it does not, add the SPF and DKIM records " +
        "from your mail provider to your domain.",
    ),
  );
}

function failedNotice({ to, advice, why }) {
  return notice(
    "bad",
    "warning",
    ["The email to ", h("bdi", {}, to), " was not sent"],
    h("p", {}, advice),
    h("p", { class: "small" }, "Details: ", h("bdi", {}, why)),
  );
}

function notice(tone, iconName, title, ...paragraphs) {
  return h(
    "div",
    { class: `notice ${tone}` },
    icon(iconName),
    h("div", { class: "wrap-anywhere" }, h("p", { class: "title" }, title), paragraphs),
  );
}
