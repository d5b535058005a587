// Shrinks photos to a size that suits the shop, and uploads them.

import { ApiError } from "../lib/api.js";
import { upload } from "./upload.js";

const SIDE_MAX = 1600;
const BYTES_MAX = 1024 * 1024;

/**
 * Upload a photo, and resolve to the name to use as an item's `picture`.
 * @throws ApiError
 */
export async function uploadPhoto(file) {
  return (await upload("/pictures", await shrink(file))).picture;
}

/** Re-encode a photo without its metadata, at most 1600 pixels on each side and 1 MiB in size. */
async function shrink(file) {
  let image;
  try {
    image = await createImageBitmap(file);
  } catch {
    throw new ApiError(
      "bad_request",
      `This browser cannot read “${file.name}” as an image. Use JPEG, PNG or WebP`,
    );
  }
  const transparent = file.type !== "image/jpeg" && hasTransparency(toCanvas(image, 64));
  for (let side = SIDE_MAX; ; side = Math.round(side * 0.7)) {
    const canvas = toCanvas(image, side, transparent ? null : "#fff");
    const blob = await new Promise((resolve) => {
      canvas.toBlob(resolve, transparent ? "image/png" : "image/jpeg", 0.85);
    });
    if (blob.size <= BYTES_MAX) return blob;
  }
}

function toCanvas(image, side, background = null) {
  const scale = Math.min(1, side / Math.max(image.width, image.height));
  const canvas = document.createElement("canvas");
  canvas.width = Math.max(1, Math.round(image.width * scale));
  canvas.height = Math.max(1, Math.round(image.height * scale));
  const context = canvas.getContext("2d");
  if (background) {
    context.fillStyle = background;
    context.fillRect(0, 0, canvas.width, canvas.height);
  }
  context.imageSmoothingQuality = "high";
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/** Return whether any pixel of the canvas is transparent. */
function hasTransparency(canvas) {
  const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
  return data.some((value, index) => index % 4 === 3 && value < 250);
}
