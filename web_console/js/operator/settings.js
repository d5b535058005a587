// The shop's settings may be other ones once cartnet was started again: open pages take them.

import { ApiError } from "../lib/api.js";
import { pause } from "../lib/store.js";
import { toast } from "../lib/toast.js";

const RETRY_MS = 2_000;

/** What somebody is in the middle of, besides what is not saved. */
const BUSY = "dialog[open], tr.chosen, tr.pending, [aria-busy=true]";

/** Ask for them whenever the connection has come back; `unsaved()`: whether a reload loses anything. */
export function followSettings(socket, shop, unsaved) {
  let lost = false;
  socket.addEventListener("state", () => {
    if (!socket.open) {
      lost ||= socket.state !== "connecting";
    } else if (lost) {
      lost = false;
      compare(shop, unsaved);
    }
  });
}

async function compare(shop, unsaved) {
  try {
    if (!(await shop.renew())) return;
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    await pause(RETRY_MS); // It may still be starting.
    await compare(shop, unsaved);
    return;
  }
  // How prices are written comes with the page.
  if (!unsaved() && !document.querySelector(BUSY) && !isTyping()) location.reload();
  else
    toast("The shop's settings have changed.", ["Reload", () => location.reload()], {
      stays: true,
    });
}

function isTyping() {
  const { activeElement: field } = document;
  return field.matches("input, textarea, select") && field.value !== "";
}
