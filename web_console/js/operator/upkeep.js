// The age of the last good backup and the expiry dates of the certificates.

import { fill, h } from "../lib/dom.js";
import { plural, when } from "../lib/format.js";
import { Light } from "./lights.js";
import { duration } from "./numbers.js";
import { picture } from "./pictures.js";

const DAY_SECONDS = 86_400;
const KINDS = {
  replica: "Certificate of",
  authority: "Authority",
  console: "Console certificate",
  admin: "Admin port certificate",
};

/** Two lights for the overview (`element`), and a `notice` of what needs attention. */
export class Upkeep {
  #problems = "";
  #certificates = "";

  constructor() {
    this.backupLight = new Light("backups");
    this.certificateLight = new Light("certificates");
    this.list = h("ul", { class: "small wrap-anywhere" });
    this.details = h(
      "details",
      { class: "certificates" },
      h("summary", { class: "small" }, "All certificates"),
      this.list,
    );
    this.certificateLight.text.after(this.details);
    this.element = h(
      "section",
      { class: "card", "aria-label": "Backups and certificates" },
      this.backupLight.element,
      this.certificateLight.element,
    );
    this.notice = h("section", { "aria-labelledby": "upkeep-title", hidden: true });
  }

  show(report) {
    const { at, certificates = [] } = report;
    this.backupLight.show(...backupLight(report));
    this.certificateLight.element.hidden = !certificates.length;
    if (certificates.length) this.certificateLight.show(...certificateLight(report));
    const lines = certificates.map((each) => describe(each, at));
    if (lines.join() !== this.#certificates) {
      this.#certificates = lines.join();
      fill(
        this.list,
        lines.map((line) => h("li", {}, line)),
      );
    }
    const found = problems(report);
    if (found.join() === this.#problems) return;
    this.#problems = found.join();
    this.notice.hidden = !found.length;
    fill(
      this.notice,
      h(
        "div",
        { class: "notice warn" },
        picture("warning"),
        h(
          "div",
          { class: "stack-s wrap-anywhere" },
          h("p", { class: "title", id: "upkeep-title" }, "Needs attention"),
          found.map((line) => h("p", {}, line)),
        ),
      ),
    );
  }
}

/** One sentence for each problem with backups or certificates. */
function problems({ at, backups, certificates = [] }) {
  const found = [];
  if (backups) {
    found.push(...backups.failures.map((why) => `Scheduled backups fail: ${why}.`));
    if (backups.overdue && backups.last_good_at !== null) {
      found.push(`A backup is overdue: the last good one was made ${when(backups.last_good_at)}.`);
    }
    found.push(...backups.warnings.map((warning) => `${warning}.`));
  }
  const expiring = certificates.filter((each) => each.expiring);
  // Certificates that were made together expire together, so name only the first few.
  found.push(...expiring.slice(0, 3).map((each) => describe(each, at)));
  if (expiring.length > 3) {
    found.push(
      `Also renew ${plural(expiring.length - 3, "more certificate")}: see "All certificates".`,
    );
  }
  return found;
}

function backupLight({ backups }) {
  if (!backups) {
    return [
      "unknown",
      "No scheduled backups",
      "No running server reports any. Turn them on with [backup] in cartnet.ini.",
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
    `Last good backup: ${duration(backups.age_seconds)} ago`,
    `${failing ? "The last attempt failed. " : ""}${backups.last_good_file}, on the host of ${
      backups.last_good_by
    }.`,
  ];
}

function certificateLight({ at, certificates }) {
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
  if (expiry <= now) return `${subject} expired ${when(expiry)}.`;
  const days = Math.floor((expiry - now) / DAY_SECONDS);
  return `${subject} expires in ${days ? plural(days, "day") : "less than a day"} (${when(expiry)}).`;
}
