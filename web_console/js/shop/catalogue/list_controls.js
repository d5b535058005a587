// @ts-check
// A list's filters as dropdowns on a desktop and in a drawer on a phone, and the chips that remove
// them. They only change the form's controls; view_listing.js then loads the results.

import { h, icon, setText } from "../../lib/dom.js";
import { gettext, interpolate } from "../../lib/i18n.js";
import { isPlainClick } from "../router.js";

/** @param {HTMLElement} list the page's content. An edited template may lack the controls. */
export function listControls(list) {
  const all = (/** @type {string} */ selector) =>
    /** @type {HTMLInputElement[]} */ ([...list.querySelectorAll(selector)]);
  const showButton = h("button", { class: "button primary", "aria-live": "polite" });
  /** @type {(() => void) | null} */
  let closeDrawer = null;

  /** Close the dropdowns, except one that contains `target`. In the drawer, all can be open. */
  function closeDropdowns(/** @type {EventTarget | null} */ target = null) {
    for (const each of all("#list-controls > form details[open]"))
      if (!each.contains(/** @type {Node | null} */ (target))) each.removeAttribute("open");
  }

  const onAnyClick = (/** @type {Event} */ event) => closeDropdowns(event.target);

  /** @param {HTMLInputElement[]} boxes */
  function untick(boxes) {
    for (const box of boxes) box.checked = false;
    boxes[0]?.dispatchEvent(new Event("input", { bubbles: true }));
  }

  function openDrawer(/** @type {HTMLElement} */ opener) {
    const [form] = all("#filters");
    // The sort order comes first in the drawer, because the open filters can fill many screens.
    const [order] = all("#filters > .list-order");
    const afterOrder = order?.nextSibling;
    if (order) form.prepend(order);
    const clear = () => untick(all("#filters [type=checkbox]:checked"));
    const closeButton = { class: "button quiet icon-only", "aria-label": gettext("Close") };
    const dialog = /** @type {HTMLDialogElement} */ (
      h(
        "dialog",
        { class: "dialog drawer", "aria-labelledby": "drawer-title" },
        h(
          "div",
          { class: "drawer-head" },
          h("h2", { id: "drawer-title" }, opener.textContent),
          h("button", { ...closeButton, onclick: close }, icon("close")),
        ),
        form,
        h(
          "div",
          { class: "drawer-foot" },
          h("button", { class: "button quiet", onclick: clear }, gettext("Clear filters")),
          showButton,
        ),
      )
    );
    dialog.addEventListener("click", ({ target }) => target === dialog && close());
    // The event "close" comes later, when the list's content may have been replaced.
    dialog.addEventListener("close", () => dialog.isConnected && close());
    closeDrawer = () => {
      closeDrawer = null;
      dialog.close();
      if (order) form.insertBefore(order, afterOrder);
      opener.after(form);
      dialog.remove();
      // Safari does not focus a button that is tapped, so it has nothing to return the focus to.
      if (document.activeElement === document.body) opener.focus({ preventScroll: true });
    };
    for (const each of form.querySelectorAll("details")) each.open = true;
    opener.after(dialog);
    update();
    dialog.showModal();
  }

  function removeFilter(/** @type {HTMLElement} */ chip, /** @type {Event} */ click) {
    const boxes = all("#filters [type=checkbox]").filter((box) => box.value === chip.dataset.value);
    if (boxes.length === 0) return; // The address spells the value differently, so follow the link.
    click.preventDefault();
    // The chip will disappear, and must not take the focus with it.
    const controls = all("#open-filters, #filters summary, #filters select");
    controls.find((each) => each.offsetParent)?.focus({ preventScroll: true });
    untick(boxes);
  }

  /** Show the number of results in the drawer, which covers them. */
  function update() {
    const products = all("#summary")[0]?.textContent;
    const text = products && interpolate(gettext("Show %(products)s"), { products });
    setText(showButton, text || gettext("Close"));
  }

  function close() {
    closeDrawer?.();
    closeDropdowns();
  }

  function enter() {
    addEventListener("click", onAnyClick);
  }

  function leave() {
    removeEventListener("click", onAnyClick);
    close();
  }

  showButton.addEventListener("click", close);
  list.addEventListener("click", (event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    const control = /** @type {HTMLElement | null} */ (
      target.closest("#open-filters, .filter-chip, #filters summary")
    );
    if (control === null) return;
    if (control.id === "open-filters") openDrawer(control);
    else if (control.matches("summary")) {
      const room = list.getBoundingClientRect().right - control.getBoundingClientRect().left;
      control.parentElement?.style.setProperty("--room", `${room}px`);
    } else if (isPlainClick(event)) removeFilter(control, event);
  });
  list.addEventListener("focusout", ({ relatedTarget }) => {
    // Safari gives the focus to <main> when a checkbox or its label is clicked.
    if (relatedTarget instanceof Node && !relatedTarget.contains(list))
      closeDropdowns(relatedTarget);
  });
  list.addEventListener("keydown", ({ key }) => {
    if (key !== "Escape") return;
    all("#list-controls > form details[open] summary")[0]?.focus();
    closeDropdowns();
  });
  return { update, close, enter, leave };
}
