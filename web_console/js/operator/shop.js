// The shop that is run here: what it says of itself, and its time, in which orders have their days.

import { api } from "../lib/api.js";

/** Until `ready`, and where the browser does not know its zone, time is this machine's. */
export class Shop {
  info = null; // All that GET /shop says; null where it did not answer.
  #when = formatter("numeric");
  #short = formatter();
  #zoned = formatter("numeric", undefined, "short");
  #day = dayFormatter();

  constructor() {
    this.ready = this.#learn();
  }

  async #learn() {
    try {
      await this.renew();
    } catch {
      // Whatever was asked for besides says what is wrong.
    }
  }

  /** Ask again; resolves to whether it says other things than before. @throws ApiError */
  async renew() {
    const before = this.info;
    this.info = await api("GET", "/shop");
    const { timezone } = this.info;
    this.#when = formatter("numeric", timezone);
    this.#short = formatter(undefined, timezone);
    this.#zoned = formatter("numeric", timezone, "short");
    this.#day = dayFormatter(timezone);
    return JSON.stringify(this.info) !== JSON.stringify(before);
  }

  /** The day and time of an instant in seconds since 1970; the year where it is another. */
  when(seconds) {
    const date = new Date(seconds * 1000);
    const isThisYear = this.day(date).slice(0, 4) === this.day(new Date()).slice(0, 4);
    return (isThisYear ? this.#short : this.#when).format(date);
  }

  /** The same with the name of the time zone. */
  deadline(seconds) {
    return this.#zoned.format(new Date(seconds * 1000));
  }

  /** The day on which a Date is, as 2026-11-23. */
  day(date) {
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
  // Swedes write dates as ISO 8601 does.
  return new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeZone });
}
