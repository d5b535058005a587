// The notice for a checkout that failed because of insufficient stock.

import { h, icon } from "../../lib/dom.js";
import { formatInteger } from "../../lib/format.js";
import { gettext, interpolate, ngettext } from "../../lib/i18n.js";
import { setQuantity } from "../cart/line_texts.js";
import { isStockPublic } from "../settings.js";

/** List the lines that are short of stock, with buttons to reduce or remove each. */
export function shortageNotice({ cart, inventory }, { details }) {
  const lines = cart.displayLines();
  const shortages = details.shortages ?? [];
  const isDiscontinued = ({ item }) => inventory.isRemoved(item);
  let title = gettext("Not enough in stock");
  if (shortages.some(isDiscontinued))
    title = shortages.every(isDiscontinued)
      ? gettext("No longer sold")
      : gettext("Some items are unavailable");
  const heading = h(
    "h2",
    { class: "title", id: "refused-title", tabindex: "-1", "data-focus": "shortages" },
    title,
  );
  const reduce = (line, quantity) => {
    heading.focus({ preventScroll: true }); // The line's buttons are about to disappear.
    setQuantity(cart, line, quantity);
  };
  const rows = shortages.map(({ item, stock }) => {
    const line = lines.find((each) => each.item === item);
    const name = line?.name ?? item;
    const available = line?.stock ?? stock;
    const resolved = line === undefined || line.quantity <= available;
    return h(
      "li",
      { class: "shortage", "data-item": item },
      h(
        "div",
        { class: "stack-s" },
        h("strong", { class: "wrap-anywhere" }, name),
        h("span", { class: "small muted" }, statusText(line, available, isDiscontinued({ item }))),
      ),
      resolved
        ? h("span", { class: "badge ok" }, icon("check"), gettext("Resolved"))
        : h(
            "div",
            { class: "row-s" },
            available > 0 &&
              !isStockPublic() &&
              h("a", { class: "button small", href: "/#/cart" }, gettext("Change quantity")),
            available > 0 &&
              isStockPublic() &&
              h(
                "button",
                {
                  type: "button",
                  class: "button small",
                  "data-focus": `set ${item}`,
                  "aria-label": interpolate(gettext("Set to %(quantity)s: %(name)s"), {
                    name,
                    quantity: available,
                  }),
                  onclick: () => reduce(line, available),
                },
                interpolate(gettext("Set to %(quantity)s"), { quantity: available }),
              ),
            h(
              "button",
              {
                type: "button",
                class: "button small",
                "data-focus": `remove ${item}`,
                "aria-label": interpolate(gettext("Remove %(name)s"), { name }),
                onclick: () => reduce(line, 0),
              },
              gettext("Remove"),
            ),
          ),
    );
  });
  return h(
    "section",
    { class: "notice warn", "aria-labelledby": "refused-title", id: "refused" },
    icon("alert"),
    h(
      "div",
      { class: "stack grow" },
      h(
        "div",
        {},
        heading,
        h(
          "p",
          { class: "muted" },
          gettext("Nothing was ordered. Update these items, then place the order again."),
        ),
      ),
      h("ul", { class: "shortages", role: "list" }, rows),
    ),
  );
}

function statusText(line, available, isDiscontinued) {
  if (line === undefined) return gettext("Removed");
  let message = ngettext(
    "You requested %(quantity)s; %(count)s left",
    "You requested %(quantity)s; %(count)s left",
    available,
  );
  if (line.quantity <= available) message = gettext("Now %(quantity)s");
  else if (isDiscontinued) message = gettext("You requested %(quantity)s; it is no longer sold");
  else if (available === 0) message = gettext("You requested %(quantity)s; none left");
  else if (!isStockPublic()) message = gettext("You requested %(quantity)s; fewer are left");
  return interpolate(message, {
    quantity: formatInteger(line.quantity),
    count: formatInteger(available),
  });
}
