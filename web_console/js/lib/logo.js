// The shop's logo in the header.

/**
 * Mark a logo once it has loaded, so that css/base.css can decide whether to show the shop's name
 * beside it. A wide logo usually spells the name itself, but a compact or broken one does not.
 */
export function watchLogo(image) {
  function mark() {
    const { naturalWidth: width, naturalHeight: height } = image;
    image.dataset.shape = width === 0 ? "broken" : width < 2 * height ? "compact" : "wide";
  }
  for (const event of ["load", "error"]) image.addEventListener(event, mark);
  if (image.complete) mark();
  return image;
}
