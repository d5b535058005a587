// Downloads of files that the server generates.

import { ApiError, BASE } from "../lib/api.js";
import { h } from "../lib/dom.js";

/**
 * Download a file. It is fetched by script first, so that an error can be shown on the page.
 *
 * @param path the path below /api/v1
 * @returns the file's name
 * @throws ApiError
 */
export async function downloadFile(path) {
  let file, response;
  try {
    response = await fetch(BASE + path);
    file = await response.blob();
  } catch {
    throw new ApiError("unavailable", "The download was interrupted. Try again");
  }
  if (!response.ok) {
    const { error } = JSON.parse(await file.text());
    throw new ApiError(error.code, error.message, { details: error.details });
  }
  const [, name] = /filename="([^"]+)"/.exec(response.headers.get("Content-Disposition"));
  const link = h("a", { href: URL.createObjectURL(file), download: name });
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  return name;
}
