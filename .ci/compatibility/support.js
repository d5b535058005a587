// Looks features up in MDN's compatibility data.

const data = require("@mdn/browser-compat-data");

const VERSION = 16.0;
const BROWSERS = ["safari", "safari_ios"];

/** Return whether Safari on macOS or iOS lacks a feature. An unknown feature is not lacking. */
function lacks(feature, prefix = undefined) {
  const release = (text) => Number.parseFloat(String(text).replace("≤", ""));
  const applies = (entry) =>
    release(entry.version_added) <= VERSION &&
    !(release(entry.version_removed) <= VERSION) &&
    entry.prefix === prefix &&
    !entry.flags &&
    !entry.alternative_name;
  const support = feature?.__compat?.support;
  if (!support) return false;
  // Some features make sense on only one of the systems, such as cursors.
  const systems = BROWSERS.map((name) => [support[name]].flat()).filter(
    ([entry]) => entry.version_added,
  );
  return systems.length === 0 || !systems.every((entries) => entries.some(applies));
}

/** Return a feature's subfeatures, as pairs of a name and a feature. */
function members(feature) {
  return Object.entries(feature).filter(([name]) => name !== "__compat");
}

/** The global classes and namespaces, by name. */
const GLOBALS = { __proto__: null, ...data.api, ...data.javascript.builtins };

module.exports = { GLOBALS, VERSION, data, lacks, members };
