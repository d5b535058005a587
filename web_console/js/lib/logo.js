// The shop's logo in the header.

/**
 * Mark a logo once it has loaded, so that css/base.css can decide whether to show the shop's name
 * beside it. A wide logo usually spells the name itself, but a compact or broken one does not.
 * Only a logo with transparent parts needs a white margin in the dark theme.
 */
export function watchLogo(image) {
  function mark() {
    const { naturalWidth: width, naturalHeight: height } = image;
    image.dataset.shape = width === 0 ? "broken" : width < 2 * height ? "compact" : "wide";
    image.toggleAttribute("data-transparent", width > 0 && hasTransparency(image));
  }
  for (const event of ["load", "error"]) image.addEventListener(event, mark);
  if (image.complete) mark();
  return image;
}

function hasTransparency(image) {
  const size = 16;
  const canvas = document.createElement("canvas").getContext("2d", { willReadFrequently: true });
  canvas.drawImage(image, 0, 0, size, size);
  return canvas.getImageData(0, 0, size, size).data.some((value, n) => n % 4 === 3 && value < 128);
}
