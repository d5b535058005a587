// The logged-in account and its permissions.

import { OPERATOR } from "../../../generated/constants.js";
import { ApiError, api } from "../../lib/api.js";
import { sleep } from "../../lib/store.js";
import { isGuest } from "../orders/order_labels.js";

const RETRY_MS = 2_000;

/** A logged-in user of the operator's page. */
export class StaffAccount {
  constructor(user, { rights = [], withheld = [], common_password: isCommon = false } = {}) {
    this.user = user;
    this.rights = rights;
    this.needsSecondFactor = withheld.length > 0 && !isCommon;
    this.needsNewPassword = isCommon;
  }

  get isOperator() {
    return this.user === OPERATOR;
  }

  /** True if the account may pack and ship orders, but not manage them. */
  get isPacker() {
    return this.hasPermission("packing") && !this.hasPermission("orders");
  }

  /** Return whether the account has a permission. The operator has all of them. */
  hasPermission(permission) {
    return this.isOperator || this.rights.includes(permission);
  }

  /** Return whether the account has every permission that `other` has. */
  hasPermissionsOf(other) {
    return other.rights.every((permission) => this.hasPermission(permission));
  }
}

/**
 * Resolve to the account of this browser's session, or to null for a guest or a logged-out visitor.
 */
export async function loadAccount() {
  let user, rights;
  try {
    ({ user, rights } = await api("GET", "/session"));
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // The session cannot be checked now. Assume the operator, and let the console accept or reject
    // the watches.
    return error.code === "unauthenticated" ? null : new StaffAccount(OPERATOR);
  }
  if (user === null || isGuest(user)) return null;
  if (user === OPERATOR && rights?.length) return new StaffAccount(user);
  const permissions = await loadPermissions();
  return permissions && new StaffAccount(user, permissions);
}

/** Resolve to the session's rights, or to null if it must log in again to use them. */
async function loadPermissions() {
  for (;;) {
    try {
      return await api("GET", "/session/rights");
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.code === "unauthenticated") return null;
      if (!error.isTransient) return {};
      await sleep(RETRY_MS);
    }
  }
}
