// Photos as cameras make them, made small enough for a shop's page.

import { ApiError } from "../lib/api.js";
import { upload } from "./uploading.js";

const SIDE_MAX = 1600;
const BYTES_MAX = 1024 * 1024;

/** Send a picture; resolves to the name that an item gets it by. @throws ApiError */
export async function uploadPhoto(file) {
  return (await upload("/pictures", await scaled(file))).picture;
}

/** At most 1600 pixels wide and high, 1 MiB long, and without what cameras add. */
async function scaled(file) {
  let image;
  try {
    image = await createImageBitmap(file);
  } catch {
    throw new ApiError(
      "bad_request",
      `This browser cannot read “${file.name}” as a picture. JPEG, PNG and WebP are fine`,
    );
  }
  const clear = file.type !== "image/jpeg" && isClear(drawn(image, 64));
  for (let side = SIDE_MAX; ; side = Math.round(side * 0.7)) {
    const canvas = drawn(image, side, clear ? null : "#fff");
    const blob = await new Promise((resolve) => {
      canvas.toBlob(resolve, clear ? "image/png" : "image/jpeg", 0.85);
    });
    if (blob.size <= BYTES_MAX) return blob;
  }
}

function drawn(image, side, ground = null) {
  const scale = Math.min(1, side / Math.max(image.width, image.height));
  const canvas = document.createElement("canvas");
  canvas.width = Math.max(1, Math.round(image.width * scale));
  canvas.height = Math.max(1, Math.round(image.height * scale));
  const context = canvas.getContext("2d");
  if (ground) {
    context.fillStyle = ground;
    context.fillRect(0, 0, canvas.width, canvas.height);
  }
  context.imageSmoothingQuality = "high";
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  return canvas;
}

/** Whether one can see through some of it. */
function isClear(canvas) {
  const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
  return data.some((value, index) => index % 4 === 3 && value < 250);
}
