// Loading logic shared by the order views: fetch the data, poll while an order may still change,
// and show loading and error states.

import { h, setChildren } from "../../lib/dom.js";
import { gettext } from "../../lib/i18n.js";
import { isUnpaid, stageOf } from "../../lib/order_state.js";
import {
  emptyState,
  errorNotice,
  linkButton,
  operatorCard,
  skeletonLines,
  staleNotice,
  unavailableState,
} from "../components.js";

const RETRY_MS = 5000;
const PENDING_MS = 2000;
const UNPAID_MS = 5000;
const TRANSFER_MS = 60_000;
const DAY_S = 86_400;

/** Return the milliseconds until `orders` should be reloaded, or null if no polling is needed. */
export function pollDelay(orders) {
  if (orders.some((order) => stageOf(order) === "pending")) return PENDING_MS;
  if (orders.some((order) => order.documents?.some(({ date }) => !date))) return PENDING_MS;
  const unpaid = orders.filter(isUnpaid);
  if (unpaid.length === 0) return null;
  // A deadline of days implies a bank transfer, which is slow, so poll less often.
  return unpaid.some((order) => order.pay_by - Date.now() / 1000 < DAY_S) ? UNPAID_MS : TRANSFER_MS;
}

/**
 * Create the loader of a view that renders into `body`.
 *
 * @param load an async function that takes a `stale` flag and returns JSON-serialisable data
 * @param draw renders the data; it is called only if the data has changed
 * @param nextDelay returns the milliseconds until the next poll, or null
 * @param isPublic returns whether the data can be loaded without logging in
 */
export function orderLoader(shop, body, { load, draw, nextDelay, isPublic = () => false }) {
  const { session } = shop;
  let latestLoadId = 0;
  let timer = 0;
  let inactive = true;
  let drawnSignature = null;

  async function enter() {
    clearTimeout(timer);
    inactive = false;
    drawnSignature = null;
    latestLoadId += 1;
    const loadId = latestLoadId;
    if (isPublic()) {
      setChildren(body, skeleton());
      await attempt(loadId);
    } else if (session.user === undefined)
      setChildren(
        body,
        session.unavailable ? h("div", { class: "card" }, unavailableState()) : skeleton(),
      );
    else if (session.isOperator) setChildren(body, h("div", { class: "card" }, operatorCard()));
    else if (session.user === null) setChildren(body, loginPrompt());
    else {
      setChildren(body, skeleton());
      await attempt(loadId);
    }
  }

  async function attempt(loadId) {
    clearTimeout(timer);
    try {
      const data = await load(false);
      if (inactive || loadId !== latestLoadId) return;
      show(JSON.stringify(data));
      const wait = nextDelay();
      // A hidden tab stops polling, and reloads when it is shown again.
      if (wait !== null) timer = setTimeout(() => document.hidden || attempt(loadId), wait);
    } catch (error) {
      if (inactive || loadId !== latestLoadId) return;
      if (error.code === "unauthenticated") session.onUnauthenticated();
      if (error.isTransient && error.code !== "internal") {
        await attemptStale(loadId);
        return;
      }
      drawnSignature = null;
      setChildren(
        body,
        errorNotice(error, { title: gettext("This could not be loaded"), retry: enter }),
      );
    }
  }

  async function attemptStale(loadId) {
    let data = null;
    try {
      data = await load(true);
    } catch {
      // Even the stale read failed. The view shows that below.
    }
    if (inactive || loadId !== latestLoadId) return;
    if (data === null) {
      drawnSignature = null;
      setChildren(body, h("div", { class: "card" }, unavailableState()));
    } else if (show(`stale ${JSON.stringify(data)}`)) body.prepend(staleNotice(new Date()));
    timer = setTimeout(() => attempt(loadId), RETRY_MS);
  }

  /** Redraw if `signature` has changed, and return whether it has. */
  function show(signature) {
    if (signature === drawnSignature) return false;
    drawnSignature = signature;
    redraw();
    return true;
  }

  function redraw() {
    if (inactive || drawnSignature === null) return;
    const focused = document.activeElement?.dataset?.focus;
    draw();
    if (focused)
      body.querySelector(`[data-focus="${CSS.escape(focused)}"]`)?.focus({ preventScroll: true });
  }

  let sessionSignature = `${session.user} ${session.user === undefined && session.unavailable}`;
  session.subscribe(() => {
    const before = sessionSignature;
    sessionSignature = `${session.user} ${session.user === undefined && session.unavailable}`;
    if (before === sessionSignature) return;
    if (!inactive) enter();
  });
  // Reload when a customer returns to this tab, for example from the payment page.
  document.addEventListener("visibilitychange", () => {
    if (!document.hidden && !inactive && drawnSignature !== null && nextDelay() !== null)
      attempt(latestLoadId);
  });
  return {
    enter,
    /** Reload now, for example after the order was changed. */
    reload: () => inactive || attempt(latestLoadId),
    /** Draw the loaded data again, because something else that it shows has changed. */
    redraw,
    leave() {
      inactive = true;
      clearTimeout(timer);
    },
  };
}

function loginPrompt() {
  return h(
    "div",
    { class: "card" },
    emptyState(
      "user",
      gettext("Log in to see your orders"),
      gettext(
        "Your orders are in your account. If you ordered as a guest, use the private link to your order.",
      ),
      linkButton("/#/login?next=orders", gettext("Log in"), "primary"),
      linkButton("/#/register?next=orders", gettext("Create an account")),
    ),
  );
}

function skeleton() {
  return h(
    "div",
    { class: "stack skeleton", role: "status", "aria-label": gettext("Loading") },
    [1, 2, 3].map(() => h("div", { class: "card card-pad stack-s" }, skeletonLines(40, 80))),
  );
}
