// Runs before the first paint, and covers the time until the shop's modules have loaded.

let failureNotice = null;

// Safari 16 lacks the media feature `scripting`.
document.documentElement.dataset.script = "";

// The server cannot see that an address such as /#/cart names another view. Hide the products that
// it has sent, until main.js has drawn that view.
if (/^#\/./.test(location.hash)) document.documentElement.dataset.scriptView = location.hash;

// Leave room for the cart if the last page showed it, so that the products do not move later.
try {
  const isShown = localStorage.getItem("cartnet.cart_shown") === "true";
  document.documentElement.classList.toggle("cart-open", isShown);
} catch {
  // Storage is blocked.
}

// An add-to-cart form has no address to submit to. Mark it, so that cart_form.js adds the item.
addEventListener("submit", (event) => {
  if (event.defaultPrevented || !event.target.matches(".item-buy")) return;
  event.preventDefault();
  if (failureNotice) {
    failureNotice.querySelector("button").focus();
    return;
  }
  event.target.dataset.submitted = "";
  event.target.querySelector("[type=submit]").ariaBusy = "true";
});

/** If the shop's script has failed to load or to start, stop waiting for it and offer a reload. */
function reportFailure({ target, filename }) {
  const script = document.querySelector("script[type=module]");
  // Pictures and browser extensions cause errors too.
  if (failureNotice || !script || (target !== script && filename !== script.src)) return;
  delete document.documentElement.dataset.scriptView;
  for (const button of document.querySelectorAll("[data-submitted] [type=submit]")) {
    button.ariaBusy = null;
  }
  failureNotice = document.getElementById("script-failure").content.firstElementChild;
  failureNotice.querySelector("button").onclick = () => location.reload();
  document.getElementById("banner").append(failureNotice);
}

addEventListener("error", reportFailure, { capture: true }); // Load errors do not bubble.
addEventListener("shopstarted", () => {
  removeEventListener("error", reportFailure, { capture: true });
  failureNotice?.remove();
});
