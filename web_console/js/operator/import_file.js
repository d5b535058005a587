// A catalogue's file, on its way to the page that shows what would come of it.

import { upload } from "./uploading.js";

export const FILES = ".csv,.tsv,.txt,.xlsx,.xls,.ods,text/csv";

let brought = null;

/** Go to the import with a file. */
export function bring(file) {
  brought = file;
  location.hash = "#import";
}

/** The file that somebody came with, once. */
export function takeBrought() {
  const file = brought;
  brought = null;
  return file;
}

/** What would come of a file, or, with a key, what has. @throws ApiError */
export function importFile(file, options, key) {
  const query = new URLSearchParams({
    name: file.name,
    ...options,
    ...(key === undefined && { check: true }),
  });
  // Its own type says nothing: spreadsheets' files come with many.
  return upload(`/catalogue?${query}`, new Blob([file]), { key });
}
