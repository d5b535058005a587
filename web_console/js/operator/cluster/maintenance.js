// The state of the scheduled and off-site backups, and the expiry dates of the certificates.

import { h, setChildren } from "../../lib/dom.js";
import { formatDateTime, plural } from "../../lib/format.js";
import { formatDuration } from "../widgets/numbers.js";
import { Indicator } from "./indicators.js";

const DAY_SECONDS = 86_400;
const KINDS = {
  replica: "Certificate of",
  authority: "Authority",
  console: "Console certificate",
  admin: "Admin port certificate",
};

/** The backup and certificate indicators. */
export class MaintenanceStatus {
  #certificates = "";

  constructor() {
    this.backupIndicator = new Indicator("backups");
    this.offsiteIndicator = new Indicator("offsite");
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
      this.offsiteIndicator.element,
      this.certificateIndicator.element,
    );
  }

  show(report) {
    const { at, certificates } = report;
    this.backupIndicator.show(...backupStatus(report));
    this.offsiteIndicator.show(...offsiteStatus(report));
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
  }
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

function offsiteStatus({ offsite }) {
  if (!offsite) {
    return [
      "unknown",
      "No off-site backup",
      "No running server uploads to a bucket. Turn it on with [backup] bucket in cartnet.ini.",
    ];
  }
  const { bucket, lag_seconds: lag, overdue, failure } = offsite;
  const detail = `${failure ? "The last attempt failed. " : ""}Bucket: ${bucket}`;
  if (lag === null) {
    return [overdue || failure ? "bad" : "unknown", "Off-site backup: no upload yet", detail];
  }
  return [
    overdue || failure ? "bad" : "ok",
    `Off-site backup: complete as of ${formatDuration(lag)} ago`,
    detail,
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
