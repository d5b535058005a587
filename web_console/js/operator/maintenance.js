// The age of the last good backup and the expiry dates of the certificates.

import { h, setChildren } from "../lib/dom.js";
import { formatDateTime, plural } from "../lib/format.js";
import { icon } from "./icons.js";
import { Indicator } from "./indicators.js";
import { formatDuration } from "./numbers.js";

const DAY_SECONDS = 86_400;
const KINDS = {
  replica: "Certificate of",
  authority: "Authority",
  console: "Console certificate",
  admin: "Admin port certificate",
};

/** The backup and certificate indicators (`element`), and a `notice` that lists their problems. */
export class MaintenanceStatus {
  #problems = "";
  #certificates = "";

  constructor() {
    this.backupIndicator = new Indicator("backups");
    this.certificateIndicator = new Indicator("certificates");
    this.list = h("ul", { class: "small wrap-anywhere" });
    this.details = h(
      "details",
      { class: "certificates" },
      h("summary", { class: "small" }, "All certificates"),
      this.list,
    );
    this.certificateIndicator.text.after(this.details);
    this.element = h(
      "section",
      { class: "card", "aria-label": "Backups and certificates" },
      this.backupIndicator.element,
      this.certificateIndicator.element,
    );
    this.notice = h("section", { "aria-labelledby": "upkeep-title", hidden: true });
  }

  show(report) {
    const { at, certificates = [] } = report;
    this.backupIndicator.show(...backupStatus(report));
    this.certificateIndicator.element.hidden = !certificates.length;
    if (certificates.length) this.certificateIndicator.show(...certificateStatus(report));
    const lines = certificates.map((each) => describe(each, at));
    if (lines.join() !== this.#certificates) {
      this.#certificates = lines.join();
      setChildren(
        this.list,
        lines.map((line) => h("li", {}, line)),
      );
    }
    const messages = listProblems(report);
    if (messages.join() === this.#problems) return;
    this.#problems = messages.join();
    this.notice.hidden = !messages.length;
    setChildren(
      this.notice,
      h(
        "div",
        { class: "notice warn" },
        icon("warning"),
        h(
          "div",
          { class: "stack-s wrap-anywhere" },
          h("p", { class: "title", id: "upkeep-title" }, "Needs attention"),
          messages.map((line) => h("p", {}, line)),
        ),
      ),
    );
  }
}

/** Return one sentence for each problem with backups or certificates. */
function listProblems({ at, backups, certificates = [] }) {
  const messages = [];
  if (backups) {
    messages.push(...backups.failures.map((reason) => `Scheduled backups are failing: ${reason}.`));
    if (backups.overdue && backups.last_good_at !== null) {
      messages.push(
        `A backup is overdue: the last good one was made ${formatDateTime(backups.last_good_at)}.`,
      );
    }
    messages.push(...backups.warnings.map((warning) => `${warning}.`));
  }
  const expiring = certificates.filter((each) => each.expiring);
  // Certificates that were made together expire together, so name only the first few.
  messages.push(...expiring.slice(0, 3).map((each) => describe(each, at)));
  if (expiring.length > 3) {
    messages.push(
      `Also renew ${plural(expiring.length - 3, "more certificate")}: see "All certificates".`,
    );
  }
  return messages;
}

function backupStatus({ backups }) {
  if (!backups) {
    return [
      "unknown",
      "No scheduled backups",
      "No running server reports scheduled backups. Turn them on with [backup] in cartnet.ini.",
    ];
  }
  const failing = backups.failures.length > 0;
  if (backups.last_good_at === null) {
    return [
      failing ? "bad" : "unknown",
      "No good backup yet",
      failing ? "The last attempt failed." : "The first one is due now.",
    ];
  }
  return [
    failing || backups.overdue ? "bad" : "ok",
    `Last good backup: ${formatDuration(backups.age_seconds)} ago`,
    `${failing ? "The last attempt failed. " : ""}${backups.last_good_file}, on the host of ${
      backups.last_good_by
    }.`,
  ];
}

function certificateStatus({ at, certificates }) {
  const urgent = certificates.find((each) => each.expiring);
  if (!urgent) return ["ok", "Certificates are valid", describe(certificates[0], at)];
  return [
    "bad",
    urgent.expires_at > at ? "A certificate expires soon" : "A certificate has expired",
    describe(urgent, at),
  ];
}

function describe({ kind, name, expires_at: expiry }, now) {
  const subject = `${KINDS[kind] ?? "Certificate"} ${name}`;
  if (expiry <= now) return `${subject} expired ${formatDateTime(expiry)}.`;
  const days = Math.floor((expiry - now) / DAY_SECONDS);
  return (
    `${subject} expires in ${days ? plural(days, "day") : "less than a day"} ` +
    `(${formatDateTime(expiry)}).`
  );
}
