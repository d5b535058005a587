// @ts-check
// The names of text encodings, and the notice in which the user checks or changes a file's.

import { ApiError } from "../../lib/api.js";
import { h, setChildren } from "../../lib/dom.js";
import { SelectField } from "./fields.js";
import { upload } from "./upload.js";

/** @type {Record<string, string>} */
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
  "ISO8859-7": "Greek",
  "ISO8859-15": "Western European",
  "KOI8-R": "Russian",
  Macintosh: "Western European",
  "MAC-CYRILLIC": "Cyrillic",
  "MS-DOS": "Western European",
  CP737: "Greek",
  CP852: "Central European",
  CP857: "Turkish",
  CP866: "Cyrillic",
  CP874: "Thai",
  CP932: "Japanese",
  EUC_JP: "Japanese",
  CP949: "Korean",
  GB18030: "Simplified Chinese",
  BIG5: "Traditional Chinese",
};

/** Return a label such as "Windows-1252 (Western European)". */
export function encodingLabel(/** @type {string} */ name) {
  return name in LANGUAGES ? `${name} (${LANGUAGES[name]})` : name;
}

/** Uploads a file in the chosen encoding, and shows some of its words unless it is Unicode. */
export class EncodingChoice {
  #chosen = "";
  #words = h("p", { class: "wrap-anywhere" });
  #menu = new SelectField(
    "encoding",
    "Encoding",
    Object.keys(LANGUAGES).map((name) => [name, encodingLabel(name)]),
  );
  element = h(
    "div",
    { class: "notice warn", hidden: true },
    h("div", { class: "stack-s" }, this.#words, this.#menu.element),
  );

  /**
   * @param {(control: HTMLElement, action: () => Promise<void>) => Promise<void>} run runs an
   *   action, unless another one is in progress
   * @param {() => Promise<void>} check checks the file again, with `upload`
   */
  constructor(run, check) {
    const { input } = this.#menu;
    input.onchange = async () => {
      // The choice changes only with a new preview, so that users confirm what they have seen.
      await run(input, () => {
        this.#chosen = this.#menu.value;
        return check();
      });
      input.focus();
    };
  }

  /** The element, if it has anything to show. */
  get notice() {
    return this.element.hidden ? null : this.element;
  }

  /** Forget the choice, which was made for another file. */
  reset() {
    this.#chosen = "";
    this.element.hidden = true;
  }

  /**
   * Upload a file, and resolve to its report.
   * @param {string} path a path with a query
   * @param {Blob} content
   */
  async upload(path, content) {
    const name = this.#chosen;
    try {
      const report = await upload(name ? `${path}&encoding=${name}` : path, content);
      this.#show(report.encoding, report.imported);
      return report;
    } catch (error) {
      if (error instanceof ApiError && error.code === "bad_request")
        this.#show(error.details.encoding ?? (name && { name, words: [] }), false);
      throw error;
    }
  }

  /** @type {(sample: Api.EncodingSample | null, isImported: boolean) => void} */
  #show(sample, isImported) {
    this.element.hidden = !sample;
    if (!sample) return;
    const words = sample.words.map((word, at) => [
      at ? ", " : ", which gives ",
      h("bdi", {}, `“${word}”`),
    ]);
    const advice = !isImported && " If that is wrong, choose another encoding.";
    setChildren(this.#words, `The file was read as ${sample.name}`, words, ".", advice);
    this.#menu.showValue(sample.name);
    this.#menu.element.hidden = isImported;
  }
}
