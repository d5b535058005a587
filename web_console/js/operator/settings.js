// Reloads an open page when cartnet restarts with different shop settings.

import { ApiError } from "../lib/api.js";
import { sleep } from "../lib/store.js";
import { toast } from "../lib/toast.js";

const RETRY_MS = 2_000;

/** Elements that show that the user is in the middle of a task. */
const BUSY_SELECTOR = "dialog[open], tr.chosen, tr.pending, [aria-busy=true]";

/**
 * Check the settings after each reconnect. `hasUnsaved()` returns whether a reload would lose
 * changes.
 */
export function watchSettings(socket, shop, hasUnsaved) {
  let wasDisconnected = false;
  socket.addEventListener("state", () => {
    if (!socket.open) {
      wasDisconnected ||= socket.state !== "connecting";
    } else if (wasDisconnected) {
      wasDisconnected = false;
      reloadIfChanged(shop, hasUnsaved);
    }
  });
}

async function reloadIfChanged(shop, hasUnsaved) {
  try {
    if (!(await shop.refresh())) return;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    await sleep(RETRY_MS); // The server may still be starting.
    await reloadIfChanged(shop, hasUnsaved);
    return;
  }
  // The currency format is part of the HTML, so only a reload updates it.
  if (!hasUnsaved() && !document.querySelector(BUSY_SELECTOR) && !isTyping()) location.reload();
  else
    toast("The shop's settings have changed.", ["Reload", () => location.reload()], {
      persistent: true,
    });
}

function isTyping() {
  const { activeElement: field } = document;
  return field.matches("input, textarea, select") && field.value !== "";
}
