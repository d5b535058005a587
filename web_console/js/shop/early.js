// Runs before the first paint, and covers the time until the shop's modules have loaded.

// The server cannot see that an address such as /#/cart names another view. Hide the products that
// it has sent, until main.js has drawn that view.
if (/^#\/./.test(location.hash)) document.documentElement.dataset.scriptView = "";

// An add-to-cart form has no address to submit to. Mark it, so that cart_form.js adds the item.
addEventListener("submit", (event) => {
  if (event.defaultPrevented || !event.target.matches(".item-buy")) return;
  event.preventDefault();
  event.target.dataset.submitted = "";
  event.target.querySelector("[type=submit]").ariaBusy = "true";
});
