// The names of countries, as the browser knows them.

const { lang } = document.documentElement;
const names = new Intl.DisplayNames([lang], { type: "region" });

/** Return countries as `{ code, name }`, sorted by their names in the page's language. */
export function namedCountries(codes) {
  return codes
    .map((code) => ({ code, name: names.of(code) }))
    .sort((a, b) => a.name.localeCompare(b.name, lang));
}
