// Downloads of files that the server generates.

import { ApiError, BASE } from "./api.js";
import { h } from "./dom.js";

/** Check a file's last bytes, because some proxies hide that a download was aborted. */
async function isIncomplete(file) {
  if (file.type.startsWith("text/csv")) return (await file.slice(-1).text()) !== "\n";
  if (file.type !== "application/zip") return false;
  // A ZIP file without a comment ends with a record of 22 bytes that begins like this.
  return (await file.slice(-22, -18).text()) !== "PK\x05\x06";
}

/**
 * Download a file. It is fetched by script first, so that an error can be shown on the page.
 *
 * @param path the path below /api/v1
 * @param accessKey the secret of an order's private link, which must stay out of the URL
 * @returns the file's name
 * @throws ApiError
 */
export async function downloadFile(path, accessKey) {
  let file, response;
  try {
    response = await fetch(BASE + path, { headers: accessKey ? { "Access-Key": accessKey } : {} });
    file = await response.blob();
    if (await isIncomplete(file)) throw new Error("The file is incomplete.");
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
