// Marks text for translation. There are no catalogues yet, so every message stays in English.
//
// Babel's extractor finds a message only where it is a string literal passed directly to
// `gettext` or `ngettext`. Put values in with `interpolate`, never with `+` or a template:
//
//   interpolate(gettext("Order %(number)s"), { number })
//   interpolate(ngettext("%(count)s day", "%(count)s days", count), { count })

/** Return the translation of `message`. */
export function gettext(message) {
  return message;
}

/** Return the translation of the singular or the plural, whichever `count` requires. */
export function ngettext(singular, plural, count) {
  return count === 1 ? singular : plural;
}

/** Replace each `%(name)s` in `message` with `values[name]`. The values are never expanded. */
export function interpolate(message, values) {
  return message.replace(/%\((\w+)\)s/g, (placeholder, name) => values[name] ?? placeholder);
}
