// The names of text encodings, with the languages that they are used for.

const LANGUAGES = {
  "UTF-8": "all languages",
  "UTF-16": "all languages",
  "Windows-1250": "Central European",
  "Windows-1251": "Cyrillic",
  "Windows-1252": "Western European",
  "Windows-1253": "Greek",
  "Windows-1254": "Turkish",
  "Windows-1255": "Hebrew",
  "Windows-1256": "Arabic",
  "Windows-1257": "Baltic",
  "Windows-1258": "Vietnamese",
  "ISO8859-2": "Central European",
  "ISO8859-15": "Western European",
  "KOI8-R": "Russian",
  Macintosh: "Western European",
  "MS-DOS": "Western European",
  CP852: "Central European",
  CP866: "Cyrillic",
  CP874: "Thai",
  CP932: "Japanese",
  CP949: "Korean",
  GB18030: "Simplified Chinese",
  BIG5: "Traditional Chinese",
};

/** Return a label such as "Windows-1252 (Western European)". */
export function encodingLabel(name) {
  return name in LANGUAGES ? `${name} (${LANGUAGES[name]})` : name;
}
