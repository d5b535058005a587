// The shop's settings, and date formatting in the shop's time zone.

import { api } from "../lib/api.js";

/** The shop's settings. Dates use the browser's time zone until `ready` resolves. */
export class Shop {
  info = null; // The response of GET /shop, or null if it has not loaded.
  #withYear = formatter("numeric");
  #withoutYear = formatter();
  #withZone = formatter("numeric", undefined, "short");
  #day = dayFormatter();

  constructor() {
    this.ready = this.#load();
  }

  async #load() {
    try {
      await this.refresh();
    } catch {
      // The page's other requests will report the outage.
    }
  }

  /**
   * Reload the settings, and resolve to whether they have changed.
   * @throws ApiError
   */
  async refresh() {
    const before = this.info;
    this.info = await api("GET", "/shop");
    const { timezone } = this.info;
    this.#withYear = formatter("numeric", timezone);
    this.#withoutYear = formatter(undefined, timezone);
    this.#withZone = formatter("numeric", timezone, "short");
    this.#day = dayFormatter(timezone);
    return JSON.stringify(this.info) !== JSON.stringify(before);
  }

  /** Format a Unix timestamp in seconds as a date and time, omitting the current year. */
  formatDateTime(seconds) {
    const date = new Date(seconds * 1000);
    const isThisYear = this.formatDay(date).slice(0, 4) === this.formatDay(new Date()).slice(0, 4);
    return (isThisYear ? this.#withoutYear : this.#withYear).format(date);
  }

  /** Format a Unix timestamp in seconds as a date and time with the time zone's name. */
  formatDeadline(seconds) {
    return this.#withZone.format(new Date(seconds * 1000));
  }

  /** Format a Date as a day in the shop's time zone, for example "2026-11-23". */
  formatDay(date) {
    return this.#day.format(date);
  }
}

function formatter(year, timeZone, timeZoneName) {
  return new Intl.DateTimeFormat(undefined, {
    day: "numeric",
    month: "short",
    year,
    hour: "2-digit",
    minute: "2-digit",
    timeZone,
    timeZoneName,
  });
}

function dayFormatter(timeZone) {
  // The Swedish locale formats dates as ISO 8601.
  return new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeZone });
}
