// What the views of orders do alike: load for whoever is logged in, look again while
// something is to come, and show what became of it.

import { fill, h } from "../lib/dom.js";
import { asOf, bones, empty, linkButton, operatorCard, problem, unreachable } from "./parts.js";

const RETRY_MS = 5000;
const PENDING_MS = 2000;
const UNPAID_MS = 5000;
const TRANSFER_MS = 60_000;
const DAY_S = 86_400;

/** After how many milliseconds orders are worth another look; null: they stay as they are. */
export function soon(orders) {
  if (orders.some((order) => order.status === "pending")) return PENDING_MS;
  const unpaid = orders.filter((order) => order.status === "unpaid");
  if (unpaid.length === 0) return null;
  // Whoever has days to pay sends money by bank, which takes as long.
  return unpaid.some((order) => order.pay_by - Date.now() / 1000 < DAY_S) ? UNPAID_MS : TRANSFER_MS;
}

/**
 * @param load (stale) -> a promise of what is to be seen, as JSON has it; drawn only where
 *   that differs, so that nobody is disturbed
 * @param draw puts it into `body`
 * @param next after how many milliseconds to look again, or null
 * @param isPublic whether it can be loaded without a login
 */
export function loading(shop, body, { load, draw, next, isPublic = () => false }) {
  const { session } = shop;
  let turn = 0;
  let timer = 0;
  let left = true;
  let drawn = null;

  async function enter() {
    clearTimeout(timer);
    left = false;
    drawn = null;
    const mine = (turn += 1);
    if (isPublic()) {
      fill(body, skeleton());
      await attempt(mine);
    } else if (session.user === undefined)
      fill(body, session.away ? h("div", { class: "card" }, unreachable()) : skeleton());
    else if (session.operates) fill(body, h("div", { class: "card" }, operatorCard()));
    else if (session.user === null) fill(body, nobody());
    else {
      fill(body, skeleton());
      await attempt(mine);
    }
  }

  async function attempt(mine) {
    clearTimeout(timer);
    try {
      const found = await load(false);
      if (left || mine !== turn) return;
      show(JSON.stringify(found));
      const wait = next();
      if (wait !== null) timer = setTimeout(() => attempt(mine), wait);
    } catch (error) {
      if (left || mine !== turn) return;
      if (error.code === "unauthenticated") session.ended();
      if (error.passing && error.code !== "internal") {
        await attemptStale(mine);
        return;
      }
      drawn = null;
      fill(body, problem(error, { title: "This could not be loaded", retry: enter }));
    }
  }

  async function attemptStale(mine) {
    let found = null;
    try {
      found = await load(true);
    } catch {
      // Nobody has it just now.
    }
    if (left || mine !== turn) return;
    if (found === null) {
      drawn = null;
      fill(body, h("div", { class: "card" }, unreachable()));
    } else if (show(`stale ${JSON.stringify(found)}`)) body.prepend(asOf(new Date()));
    timer = setTimeout(() => attempt(mine), RETRY_MS);
  }

  /** Draw what differs from what is there; says whether it did. */
  function show(picture) {
    if (picture === drawn) return false;
    drawn = picture;
    const focused = document.activeElement?.dataset?.focus;
    draw();
    if (focused)
      body.querySelector(`[data-focus="${CSS.escape(focused)}"]`)?.focus({ preventScroll: true });
    return true;
  }

  let known = `${session.user} ${session.user === undefined && session.away}`;
  session.subscribe(() => {
    const before = known;
    known = `${session.user} ${session.user === undefined && session.away}`;
    if (before === known) return;
    if (!left) enter();
  });
  // Whoever comes back from paying wants to see that it has arrived.
  document.addEventListener("visibilitychange", () => {
    if (!document.hidden && !left && drawn !== null && next() !== null) attempt(turn);
  });
  return {
    enter,
    /** Look now: something was done. */
    again: () => attempt(turn),
    leave() {
      left = true;
      clearTimeout(timer);
    },
  };
}

function nobody() {
  return h(
    "div",
    { class: "card" },
    empty(
      "user",
      "Log in to see your orders",
      "They are in your account. If you ordered as a guest, open the private link of your order.",
      linkButton("/#/login?next=orders", "Log in", "primary"),
      linkButton("/#/register?next=orders", "Create an account"),
    ),
  );
}

function skeleton() {
  return h(
    "div",
    { class: "stack skeleton", role: "status", "aria-label": "Loading" },
    [1, 2, 3].map(() => h("div", { class: "card card-pad stack-s" }, bones(40, 80))),
  );
}
