// The buttons and the pop-up menu for commands on a replica.

import { h, KeyedList, setText } from "../../lib/dom.js";
import { icon, stateAppearance } from "../widgets/icons.js";
import { CommandDialog } from "./command_dialog.js";
import { availableCommands, groupName } from "./quorum.js";
import { VERBS } from "./verbs.js";

/** The explanation for why some commands are missing when chaos commands are disabled. */
export const NO_CHAOS = "Pause and Isolate are disabled by [admin] chaos = no.";

/** Return the commands that are currently available for a replica, as `[command, label]` pairs. */
export function commandChoices(model, name) {
  const replica = model.replica(name);
  const group = replica && model.group(replica.group);
  if (!group) return [];
  const commands = availableCommands(replica, model.report.chaos);
  if (replica.state === "alive" && group.leader && group.leader !== name) {
    commands.unshift("transfer");
  }
  return commands.map((command) => [command, VERBS[command].label]);
}

/** The command buttons of a replica. A button is reused for as long as its command is available. */
export class CommandButtons {
  constructor(model, { onselect = () => {}, small = true, element = null } = {}) {
    this.model = model;
    this.name = null;
    this.element = element ?? h("div", { class: "commands" });
    this.list = new KeyedList(
      this.element,
      ([command]) => command,
      ([command, label]) => {
        const button = h(
          "button",
          {
            type: "button",
            class: `button ${small ? "small" : ""} ${command === "kill" ? "kill" : ""}`,
            onclick: () => {
              onselect();
              new CommandDialog(model, command, this.name).open();
            },
          },
          icon(VERBS[command].icon),
          label,
        );
        return { element: button, update() {} };
      },
    );
  }

  show(name, choices = commandChoices(this.model, name)) {
    this.name = name;
    this.list.show(choices);
  }
}

/** A pop-up menu of a replica's commands. */
export class CommandMenu {
  #anchor = null;

  constructor(model) {
    this.model = model;
    this.title = h("p", { class: "menu-title" });
    this.status = h("p", { class: "muted small" });
    this.buttons = new CommandButtons(model, { onselect: () => this.#close() });
    this.reason = h("p", { class: "faint small" }, NO_CHAOS);
    this.more = h("a", { class: "menu-more" }, "Details and log", icon("arrow"));
    addEventListener("hashchange", () => this.#close());
    addEventListener("keydown", ({ key }) => key === "Escape" && this.#close());
    addEventListener("pointerdown", ({ target }) => this.element.contains(target) || this.#close());
    this.element = h(
      "dialog",
      { class: "menu", id: "command-menu" },
      this.title,
      this.status,
      this.buttons.element,
      this.reason,
      this.more,
    );
    model.subscribe(() => this.#update());
    document.body.append(this.element);
  }

  /** Open the menu for a replica next to `anchor`, which gets the focus back afterwards. */
  open(name, anchor) {
    this.#close();
    this.name = name;
    this.#anchor = anchor;
    this.#update();
    this.element.setAttribute("aria-label", `${name}: actions`);
    this.element.show();
    anchor.setAttribute("aria-expanded", "true");
    const box = anchor.getBoundingClientRect();
    const width = this.element.offsetWidth;
    const height = this.element.offsetHeight;
    // Place the menu beside the anchor so that the replica stays visible, or below it in a narrow
    // window.
    const beside = [box.right + 8, box.left - width - 8].find(
      (x) => x >= 8 && x + width <= innerWidth - 8,
    );
    const left = beside ?? Math.min(Math.max(8, box.left), innerWidth - width - 8);
    const preferredTop = beside === undefined ? box.bottom + 6 : box.top - 8;
    const top = Math.max(8, Math.min(preferredTop, innerHeight - height - 8));
    this.element.style.left = `${left}px`;
    this.element.style.top = `${top}px`;
    (this.element.querySelector("button") ?? this.more).focus();
  }

  #close() {
    this.element.close();
    this.#anchor?.setAttribute("aria-expanded", "false");
  }

  #update() {
    const replica = this.name && this.model.replica(this.name);
    if (!replica) {
      // The replica was removed from its group.
      this.#close();
      return;
    }
    const stateLabel = stateAppearance(replica, this.model.isIsolated(replica.name))[2];
    setText(this.title, replica.name);
    setText(
      this.status,
      replica.state === "alive"
        ? `${replica.role} of ${groupName({ name: replica.group })}, term ${replica.term}`
        : stateLabel,
    );
    this.buttons.show(replica.name);
    this.reason.hidden = this.model.report.chaos;
    this.more.href = `#replicas/${encodeURIComponent(replica.name)}`;
  }
}
