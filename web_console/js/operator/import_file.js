// Hands a product file to the import page, and uploads it.

import { upload } from "./upload.js";

export const FILE_TYPES = ".csv,.tsv,.txt,.xlsx,.xls,.ods,text/csv";

let pendingFile = null;

/** Open the import page with `file`. */
export function openImport(file) {
  pendingFile = file;
  location.hash = "#import";
}

/** Return the file that was passed to `openImport`, and clear it. */
export function takePendingFile() {
  const file = pendingFile;
  pendingFile = null;
  return file;
}

/**
 * Upload a file. With an idempotency `key` it is imported; without one, only previewed.
 * @throws ApiError
 */
export function importFile(file, options, key) {
  const query = new URLSearchParams({
    name: file.name,
    ...options,
    ...(key === undefined && { check: true }),
  });
  // Drop the file's MIME type, because browsers report many different ones for spreadsheets.
  return upload(`/catalogue?${query}`, new Blob([file]), { key });
}
