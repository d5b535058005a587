// @ts-check
// Finds the colour of a name such as "Navy", "hellgrau" or "Verde oliva".

/**
 * The names of colours in English, German, French and Spanish, with the muted tones of dyed cloth.
 * Each family has a basic colour and then its shades. A shade's name may be joined with that of its
 * basic colour, so "olive" and "vert" also give "Vert olive".
 * @type {Record<string, string>[]}
 */
const FAMILIES = [
  { "#1c1c1e": "black, schwarz, noir, noire, negro, negra", "#141416": "jet, onyx, ebony" },
  {
    "#fafaf7": "white, weiß, blanc, blanche, blanco, blanca",
    "#f2eee3": "off-white, wollweiß, blanc cassé, blanco roto, hueso, bone, chalk, pearl",
    "#f5eedb": "ivory, elfenbein, ivoire, marfil",
    "#f0e5cb": "cream, creme, crema, vanilla, vanille, vainilla",
    "#e6dcc5": "ecru, crudo, natural, natur, naturel",
  },
  {
    "#8e9093": "grey, gray, grau, gris, grise",
    "#3e4044": "charcoal, anthracite, anthrazit, antracita, graphite, graphit, grafito, marengo",
    "#66707b": "slate, schiefer, ardoise, pizarra, steel, plomo",
    "#c9cacb": "ash, ceniza, gris perle, gris perla",
    "#bfc2c6": "silver, silber, argent, argenté, plata, plateado",
  },
  {
    "#d9c7a9": "beige",
    "#d5bf98": "sand, sable, arena",
    "#dbd0bb": "oat, oatmeal, avena, linen",
    "#b9b0a1": "stone, stein, pierre, piedra, greige",
    "#e0bfa5": "nude",
    "#e8d6b6": "champagne, champagner, champán",
  },
  {
    "#6b4a35": "brown, braun, brun, marron, café",
    "#46302a": "chocolate, chocolat, schoko, schokolade, espresso",
    "#775a48": "mocha, mokka, moka, coffee",
    "#bb9160": "camel, tan",
    "#a67c55": "light brown, hellbraun, marron clair, marrón claro, café claro",
    "#9d5f30": "cognac, coñac, caramel, karamell, caramelo, cinnamon, zimt, cannelle, canela",
    "#8f8073": "taupe, topo",
    "#96703f": "bronze, bronce",
  },
  {
    "#b92d32": "red, rot, rouge, rojo, roja",
    "#6b2132": "burgundy, bordeaux, burgunder, burdeos, wine, wein, vino, maroon, granate, grenat",
    "#9c1f35": "cherry, kirsch, cerise, cereza, crimson, ruby, rubin",
    "#a04632": "brick, ziegel, brique, ladrillo, teja, rust, rost, rouille, óxido",
  },
  {
    "#e07b33": "orange, naranja, anaranjado",
    "#bb6546": "terracotta, terrakotta, terracota, burnt orange, clay",
    "#b36f45": "copper, kupfer, cuivre, cobre",
    "#f3be9f": "peach, pfirsich, pêche, melocotón, durazno, apricot, aprikose, abricot",
  },
  {
    "#ecc946": "yellow, gelb, jaune, amarillo, amarilla",
    "#c79a2e": "mustard, senf, moutarde, mostaza, ochre, ocker, ocre, curry",
    "#f3e391": "lemon, zitrone, zitronen, citron, butter",
    "#c8a652": "gold, golden, or, doré, oro, dorado",
  },
  {
    "#3f7a50": "green, grün, vert, verte, verde",
    "#6b6e3e": "olive, oliv, oliva, olivo, moss, moos, mousse, musgo",
    "#535b3c": "army, military, militaire, militar",
    "#8b8459": "khaki, kaki, caqui",
    "#a2b096": "sage, salbei, sauge, salvia",
    "#b3dcc5": "mint, minze, menthe, menta, vert d'eau, verde agua",
    "#264734": "forest, wald, forêt, bosque, bottle, flaschen, bouteille, botella, tannen, sapin",
    "#1c7a5b": "emerald, smaragd, émeraude, esmeralda",
    "#aec85a": "lime, limette, lima, pistachio, pistazie, pistache, pistacho",
  },
  {
    "#35609f": "blue, blau, bleu, bleue, azul",
    "#202c4a": "navy, marine, marino, midnight, nacht, nuit, noche",
    "#2a4aa5": "royal, königsblau, bleu roi, azul rey, cobalt, kobalt, cobalto",
    "#a3c6e4": "sky, himmel, ciel, cielo, celeste, powder blue, ice blue, eisblau",
    "#4d6a8c": "denim, jeans, jean, mezclilla, steel blue, slate blue",
    "#323c6b": "indigo",
    "#2f7f9f": "ocean, ozean, sea blue",
    "#216670": "teal, teal green, petrol, pétrole, petróleo, canard",
    "#48b5b5": "turquoise, türkis, turquesa, aqua, cyan",
  },
  {
    "#68458c": "purple, violet, violett, violette, violeta, morado, morada, púrpura",
    "#bda5d1": "lilac, lilas, lila, flieder, lavender, lavendel, lavande, lavanda",
    "#5b2f4b": "plum, pflaume, prune, ciruela, aubergine, eggplant, berenjena",
    "#a98398": "mauve, malve, malva",
  },
  {
    "#eba9bb": "pink, rose, rosa, rosado, rosada",
    "#ecc9c4": "blush, puder, powder pink, rose poudré",
    "#c69595": "dusty rose, dusty pink, old rose, altrosa, vieux rose, rosa palo, palo rosa",
    "#cb347c": "fuchsia, fucsia, magenta, hot pink",
    "#a82c55": "raspberry, himbeer, himbeere, framboise, frambuesa, berry, beere",
    "#ec8672": "coral, koralle, corail, salmon, lachs, saumon",
    "#d3a08e": "rose gold, or rose, oro rosa",
  },
];

/** The names that mean another colour in one language. @type {Record<string, Record<string, string>>} */
const MEANINGS = { de: { lila: "violett", pink: "fuchsia" }, en: { khaki: "sand" } };

/**
 * Words that change a colour, each with its effect on red, green and blue, which go from 0 to 1.
 * @type {Record<string, (level: number) => number>}
 */
const MODIFIERS = {
  "light, pale, pastel, baby, soft, hell, pastell, zart, clair, claro, bebé": (x) => (x + 1) / 2,
  // Mixing in black would turn pale colours grey.
  "dark, deep, dunkel, tief, foncé, oscuro": (x) => 0.8 * x ** 1.6,
  "dusty, washed, heather, marl, melange, meliert, chiné, jaspeado": (x) => 0.65 * x + 0.23,
};

const COLOURS = new Map(
  FAMILIES.flatMap((family) => {
    const [[, basic], ...shades] = Object.entries(family);
    const joined = shades.flatMap(([colour, names]) =>
      keys(names).flatMap((shade) =>
        keys(basic).flatMap((hue) => [entry(shade + hue, colour), entry(hue + shade, colour)]),
      ),
    );
    const plain = Object.entries(family).flatMap(([colour, names]) =>
      keys(names).map((key) => entry(key, colour)),
    );
    return [...joined, ...plain];
  }),
);

/**
 * Return the `#rrggbb` of a colour's name, or undefined if the name is unknown or has two colours.
 * @param {string} name
 * @param {string} language the shop's language, such as `de-CH`
 */
export function colourOfName(name, language) {
  const key = toKey(name);
  const meanings = new Map(Object.entries(MEANINGS[language.split("-")[0]] ?? {}));
  const find = (/** @type {string} */ text) => COLOURS.get(meanings.get(text) ?? text);
  if (find(key)) return find(key);
  for (const [words, change] of Object.entries(MODIFIERS))
    for (const word of keys(words)) {
      const colour =
        (key.startsWith(word) && find(key.slice(word.length))) ||
        (key.endsWith(word) && find(key.slice(0, -word.length)));
      if (colour) return modify(colour, change);
    }
  return undefined;
}

/** Remove case, accents and extra spaces, as `fold_option` does on the server. @param {string} text */
export function foldOption(text) {
  const plain = text.normalize("NFKD").replace(/[\p{M}\p{Cf}]/gu, "");
  return plain
    .toLowerCase()
    .replace(/ß/g, "ss")
    .replace(/\p{Pd}/gu, "-")
    .replace(/’/g, "'")
    .replace(/\s+/g, " ")
    .trim();
}

/** Return a name without separators, and with "gruen" spelled like "grün". @param {string} name */
function toKey(name) {
  return foldOption(name)
    .replace(/([ou])e/g, "$1")
    .replace(/[ _'-]/g, "");
}

/** @param {string} names */
function keys(names) {
  return names.split(",").map(toKey);
}

/** @param {string} key @param {string} colour @returns {[string, string]} */
function entry(key, colour) {
  return [key, colour];
}

/** @param {string} colour @param {(level: number) => number} change */
function modify(colour, change) {
  return colour.replace(/\w\w/g, (digits) => {
    const level = Math.round(255 * change(Number.parseInt(digits, 16) / 255));
    return level.toString(16).padStart(2, "0");
  });
}
