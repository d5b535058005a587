// @ts-check
// Shows the HTML of an email in a sandboxed frame, where no script can run.
//
// The frame inherits this page's Content-Security-Policy, which refuses inline styles and data:
// URLs. So the styles are disguised while the HTML is parsed, and are then applied by this script,
// and the pictures become blob: URLs.

import { h } from "../../lib/dom.js";

const STYLE_SHEET = /<style\b[^>]*>([\s\S]*?)<\/style>/gi;
const START_TAG = /<[a-z][^>]*>/gi;
const PNG_URL = /data:image\/png;base64,([\w+/=]+)/g;

/**
 * Return a frame that shows an email.
 *
 * @param {string} html
 * @param {() => void} onEscape called for the Escape key, which does not leave the frame
 */
export function mailFrame(html, onEscape) {
  const css = [...html.matchAll(STYLE_SHEET)].map((match) => match[1]).join("\n");
  /** @type {string[]} */
  const pictures = [];
  const srcdoc = html.replace(STYLE_SHEET, "").replace(START_TAG, (tag) =>
    tag.replace(/\sstyle=(?=["'])/i, " data-style=").replace(PNG_URL, (_, base64) => {
      const url = blobUrl(base64);
      pictures.push(url);
      return url;
    }),
  );
  /** @type {HTMLIFrameElement} */
  const frame = h("iframe", {
    class: "mail-frame",
    title: "The email",
    sandbox: "allow-same-origin allow-popups allow-popups-to-escape-sandbox",
    srcdoc,
    onload() {
      for (const url of pictures) URL.revokeObjectURL(url);
      const mail = frame.contentDocument;
      if (!mail) return;
      applyStyles(mail, css);
      for (const link of mail.links) link.target = "_blank";
      mail.addEventListener("keydown", ({ key }) => key === "Escape" && onEscape());
      frame.classList.add("loaded");
    },
  });
  return frame;
}

function blobUrl(/** @type {string} */ base64) {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  return URL.createObjectURL(new Blob([bytes], { type: "image/png" }));
}

/** @param {Document} mail @param {string} css */
function applyStyles(mail, css) {
  /** @type {NodeListOf<HTMLElement>} */
  const styled = mail.querySelectorAll("[data-style]");
  for (const element of styled) element.style.cssText = element.dataset.style ?? "";
  // compatible: without it, the email keeps its light colours.
  if (!mail.defaultView || !mail.adoptedStyleSheets) return;
  // compatible: the same browsers have adoptedStyleSheets.
  const sheet = new mail.defaultView.CSSStyleSheet();
  // compatible: the same browsers have adoptedStyleSheets.
  sheet.replaceSync(css);
  // compatible: checked above.
  mail.adoptedStyleSheets = [sheet];
}
