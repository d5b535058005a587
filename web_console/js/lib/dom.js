// Helpers that create and update DOM elements. Strings always become text nodes, never HTML.

const SVG = "http://www.w3.org/2000/svg";

// Stroked icon paths on a 24 by 24 grid. See `svg.icon` in css/base.css.
export const ICONS = {
  alert: "M12 3.5 2.5 20h19L12 3.5ZM12 10v4.5M12 17.4v.1",
  arrow: "M5 12h14M13 6l6 6-6 6",
  back: "M19 12H5M11 6l-6 6 6 6",
  bag: "M5 8h14l1 12.5H4L5 8ZM8.5 10.5V7a3.5 3.5 0 0 1 7 0v3.5",
  box: "M12 3 4 7.2v9.6L12 21l8-4.2V7.2L12 3ZM4 7.2l8 4.3 8-4.3M12 11.5V21",
  check: "M4.5 12.5 10 18 19.5 7",
  clock: "M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17ZM12 7.5V12l3 2",
  close: "M6 6l12 12M18 6 6 18",
  eye: "M2.5 12S6 5.5 12 5.5 21.5 12 21.5 12 18 18.5 12 18.5 2.5 12 2.5 12ZM12 9a3 3 0 1 0 0 6 3 3 0 0 0 0-6Z",
  info: "M12 3.5a8.5 8.5 0 1 0 0 17 8.5 8.5 0 0 0 0-17ZM12 11v5M12 8v.1",
  keyboard: "M3 6.5h18v11H3zM7 10.2v.1M11 10.2v.1M15 10.2v.1M8 14h8",
  minus: "M6 12h12",
  moon: "M20 14.5A8.2 8.2 0 0 1 9.5 4a8.2 8.2 0 1 0 10.5 10.5Z",
  plus: "M12 6v12M6 12h12",
  receipt: "M6 3.5h12v17l-3-2-3 2-3-2-3 2v-17ZM9.5 8.5h5M9.5 12.5h5",
  screen: "M3.5 5h17v11h-17zM9 20h6M12 16v4",
  search: "M11 4.5a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13ZM16 16l4.5 4.5",
  shop: "M4 9.5 5.5 4h13L20 9.5M4 9.5V20h16V9.5M4 9.5h16M9.5 20v-5.5h5V20",
  sun: "M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8ZM12 2.5v2M12 19.5v2M2.5 12h2M19.5 12h2M5.3 5.3l1.4 1.4M17.3 17.3l1.4 1.4M5.3 18.7l1.4-1.4M17.3 6.7l1.4-1.4",
  trash: "M5 7h14M10 7V4.5h4V7M7 7l.8 13h8.4L17 7M10.3 11v5.5M13.7 11v5.5",
  user: "M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8ZM4.5 20.5c.8-4 3.8-6 7.5-6s6.7 2 7.5 6",
};

/**
 * Create an HTML element.
 *
 * A property whose name starts with `on` becomes an event listener, and any other becomes an
 * attribute. Strings and numbers among `children` become text nodes. Properties and children that
 * are undefined, null or false are skipped.
 */
export function h(tag, properties = {}, ...children) {
  return populate(document.createElement(tag), properties, children);
}

/** Create an SVG element. The arguments are the same as for `h`. */
export function svg(tag, properties = {}, ...children) {
  return populate(document.createElementNS(SVG, tag), properties, children);
}

function populate(element, properties, children) {
  for (const [name, value] of Object.entries(properties)) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith("on")) {
      element.addEventListener(name.slice(2), value);
    } else {
      element.setAttribute(name, value === true ? "" : value);
    }
  }
  element.append(
    ...children.flat(Infinity).filter((c) => c !== null && c !== undefined && c !== false),
  );
  return element;
}

/** Create the icon with the given name. Screen readers ignore it. */
export function icon(name) {
  return svg(
    "svg",
    { class: "icon", viewBox: "0 0 24 24", "aria-hidden": "true", focusable: "false" },
    svg("path", { d: ICONS[name] }),
  );
}

/** Return whether an element is rendered. Safari lacks `checkVisibility` before version 17.4. */
export function isRendered(element) {
  return element.checkVisibility?.() ?? element.getClientRects().length > 0;
}

/** Set an element's text, without touching the DOM if the text is unchanged. */
export function setText(element, text) {
  const newValue = String(text);
  if (element.textContent !== newValue) element.textContent = newValue;
}

/** Set an attribute if its value has changed. Null, undefined and false remove it. */
export function setAttribute(element, name, value) {
  if (value === null || value === undefined || value === false) {
    element.removeAttribute(name);
  } else {
    const newValue = value === true ? "" : String(value);
    if (element.getAttribute(name) !== newValue) element.setAttribute(name, newValue);
  }
}

/** Replace an element's children, skipping null, undefined and false. */
export function setChildren(element, ...children) {
  element.replaceChildren(
    ...children.flat(Infinity).filter((c) => c !== null && c !== undefined && c !== false),
  );
}

/**
 * A list that keeps one DOM element per key. A row keeps its focus, selection and typed text when
 * other rows are added, removed or reordered.
 */
export class KeyedList {
  /**
   * @param parent the element that contains the rows and nothing else
   * @param key a function that returns an item's key
   * @param create a function that returns an item's row: an object with at least `element` and
   *   `update(item)`
   */
  constructor(parent, key, create) {
    this.parent = parent;
    this.key = key;
    this.create = create;
    this.rows = new Map();
  }

  /** Return the row for `key`, or undefined. */
  get(key) {
    return this.rows.get(key);
  }

  /** Update the list so that it shows exactly `items`, in this order. */
  show(items) {
    const focused = this.parent.contains(document.activeElement) ? document.activeElement : null;
    const removedKeys = new Set(this.rows.keys());
    let previous = null;
    for (const item of items) {
      const key = this.key(item);
      removedKeys.delete(key);
      let row = this.rows.get(key);
      if (row === undefined) {
        row = this.create(item);
        this.rows.set(key, row);
      }
      row.update(item);
      const next = previous === null ? this.parent.firstChild : previous.nextSibling;
      if (next !== row.element) moveRow(this.parent, row.element, next);
      previous = row.element;
    }
    for (const key of removedKeys) {
      this.rows.get(key).element.remove();
      this.rows.delete(key);
    }
    if (focused !== null && focused !== document.activeElement && focused.isConnected) {
      focused.focus({ preventScroll: true });
    }
  }
}

// Move or insert a row. moveBefore() keeps the focus; in browsers without it, show() restores it.
function moveRow(parent, element, next) {
  // compatible: insertBefore() takes its place.
  const move = (element.parentNode === parent && parent.moveBefore) || parent.insertBefore;
  move.call(parent, element, next);
}

/** Return a function that schedules `draw` for the next frame, at most once per frame. */
export function oncePerFrame(draw) {
  let scheduled = false;
  return () => {
    if (scheduled) return;
    scheduled = true;
    requestAnimationFrame(() => {
      scheduled = false;
      draw();
    });
  };
}
