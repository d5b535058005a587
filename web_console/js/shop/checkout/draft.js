// The entries of the checkout form, which this browser remembers for each user.

import { readStored, writeStored } from "../../lib/storage.js";
import { Store } from "../../lib/store.js";

/**
 * The entries by name. Listeners are called when all entries are replaced, which happens when they
 * are cleared or the user changes.
 */
export class Draft extends Store {
  #inputs = [];
  #values;

  constructor(session, checkout) {
    super();
    // An expired session keeps its user, who is about to log in again.
    const currentUser = () => session.user || session.expired;
    this.user = currentUser();
    this.#values = this.#read() ?? {};
    session.subscribe(() => {
      if (currentUser() !== this.user) this.#switchTo(currentUser());
    });
    checkout.subscribe(() => {
      if (checkout.state === "placed" && !this.isEmpty) this.set("has_ordered", "yes");
    });
  }

  get isGuest() {
    return Boolean(this.user?.startsWith("~"));
  }

  get isEmpty() {
    return Object.keys(this.#values).length === 0;
  }

  get(name) {
    return this.#values[name] ?? "";
  }

  set(name, value) {
    if (value === "") delete this.#values[name];
    else this.#values[name] = value;
    this.#write(this.#values);
    this.#fill(this.#inputs.filter((input) => input.name === name));
  }

  /** Keep a text input and the entry with its `name` equal. */
  bind(input) {
    this.#inputs.push(input);
    this.#fill([input]);
    // Some password managers fill a field and report only one of these events.
    for (const type of ["input", "change"])
      input.addEventListener(type, () => this.set(input.name, input.value));
  }

  clear() {
    this.#replace({});
  }

  #switchTo(user) {
    // When a guest logs in during checkout, carry over the details that they entered. Those of an
    // earlier order may be another person's.
    const carried = this.isGuest && user !== null && !this.get("has_ordered") ? this.#values : {};
    if (this.isGuest) this.#write({});
    this.user = user;
    this.#replace(this.#read() ?? carried);
  }

  #replace(values) {
    this.#values = values;
    this.#write(values);
    this.#fill(this.#inputs);
    this.changed();
  }

  #fill(inputs) {
    for (const input of inputs)
      if (input.value !== this.get(input.name)) input.value = this.get(input.name);
  }

  #read() {
    return this.user === null ? null : readStored(`contact.${this.user}`);
  }

  /** Store entries only for a known user: otherwise the next customer would see them. */
  #write(values) {
    if (this.user === null) return;
    writeStored(`contact.${this.user}`, Object.keys(values).length > 0 ? values : undefined);
  }
}
