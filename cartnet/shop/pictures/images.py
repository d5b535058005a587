"""Checks uploads and makes thumbnails with Pillow. Runs only in a child process."""

import warnings
from contextlib import suppress
from io import BytesIO
from typing import Any, Final

from PIL import AvifImagePlugin, ExifTags, Image, ImageFile, ImageOps, ImageStat

from cartnet.shop.pictures import metadata
from cartnet.shop.pictures.image_process import (
    PICTURE_PIXELS_MAX,
    Converted,
    RefusedPicture,
)
from cartnet.shop.pictures.names import extension_of

UNCHECKED_PICTURE_BYTES_MAX: Final = 1024 * 1024
"""An upload of up to this size is accepted with a warning if it cannot be decoded,
because release 0.5.0 accepted it.
"""

PHOTO_QUALITY: Final = 90
THUMBNAIL_QUALITY: Final = 82

_FORMATS: Final = {
    "png": "PNG",
    "jpg": "JPEG",
    "webp": "WEBP",
    "gif": "GIF",
    "avif": "AVIF",
}
_MAIL_LOGO_SIZE: Final = (440, 112)
_MAIL_LOGO_MARGIN: Final = 12
_MAIL_PICTURE_SIZE: Final = (160, 160)
_WEBP_SIDE_MAX: Final = 16_383
_DAMAGED: Final = "the picture is incomplete or damaged: save or export it again"
_TOO_MANY_PIXELS: Final = (
    f"the picture has more than {PICTURE_PIXELS_MAX // 10**6} megapixels: scale it down"
)


def configure() -> None:
    """Set Pillow's limits for this process."""
    warnings.simplefilter("ignore")
    warnings.simplefilter("error", Image.DecompressionBombWarning)
    Image.MAX_IMAGE_PIXELS = PICTURE_PIXELS_MAX
    ImageFile.LOAD_TRUNCATED_IMAGES = False  # An incomplete picture counts as damaged.
    AvifImagePlugin.DEFAULT_MAX_THREADS = 1  # Each thread takes address space.


def prepare_upload(data: bytes) -> Converted:
    """Turn a picture upright and remove its metadata, re-encoding only if necessary.

    :raises RefusedPicture: if it is damaged or has too many pixels.
    """
    extension = extension_of(data)
    assert extension is not None, "the caller has checked the format"
    image = _decode(data, extension)
    if image is None:
        has_metadata = extension == "avif" and (b"Exif" in data or b"rdf+xml" in data)
        if has_metadata or len(data) > UNCHECKED_PICTURE_BYTES_MAX:
            raise RefusedPicture(_DAMAGED)
        return Converted(metadata.strip(data, extension), _DAMAGED)
    if _must_encode(image, extension):
        is_animated = extension == "avif" and getattr(image, "is_animated", False)
        if not is_animated:
            ImageOps.exif_transpose(image, in_place=True)
        data = _encode(image, extension, PHOTO_QUALITY, save_all=is_animated)
    return Converted(metadata.strip(data, extension))


def make_thumbnail(data: bytes, width: int) -> Converted:
    """Scale a picture to at most ``width``, turn it upright and remove its metadata.

    The thumbnail of a JPEG is a JPEG, and that of any other format is WebP. A picture
    that is narrow enough, or cannot be decoded, keeps its encoding.
    """
    extension, image = extension_of(data), None
    if extension is None:
        return Converted(data)
    with suppress(RefusedPicture):  # Earlier releases stored pictures of any size.
        image = _decode(data, extension, at_least=width + 1)
    if image is None or (image.width <= width and not _must_encode(image, extension)):
        return Converted(metadata.strip(data, extension))
    ImageOps.exif_transpose(image, in_place=True)
    if extension != "jpg":
        extension, image = "webp", _to_rgb(image)
    image = _scale_to_fit(image, (min(width, image.width), _WEBP_SIDE_MAX))
    encoded = _encode(image, extension, THUMBNAIL_QUALITY)
    return Converted(metadata.strip(encoded, extension))


def make_mail_logo(data: bytes) -> Converted:
    """Convert a logo to a small, opaque PNG, as many mail clients lack WebP and AVIF.

    A transparent logo could vanish in a client's light or dark mode. It is put on
    white, or on black if it is nearly white itself.

    :raises RefusedPicture: if it is damaged or has too many pixels.
    """
    image = _decode_for_mail(data, _MAIL_LOGO_SIZE)
    if image.mode == "RGBA":
        # Remove transparent margins, whatever their colour.
        image = image.crop(image.getbbox(alpha_only=True))
    image = _scale_to_fit(image, _MAIL_LOGO_SIZE)
    if image.mode == "RGBA" and image.getchannel("A").getextrema() != (255, 255):
        image = ImageOps.expand(image, _MAIL_LOGO_MARGIN, fill=(0, 0, 0, 0))
        is_light = (
            ImageStat.Stat(image.convert("L"), image.getchannel("A")).mean[0] > 220
        )
        plate = Image.new("RGBA", image.size, "black" if is_light else "white")
        image = Image.alpha_composite(plate, image)
    return Converted(_encode(image.convert("RGB"), "png", THUMBNAIL_QUALITY))


def make_mail_picture(data: bytes) -> Converted:
    """Crop a product's picture to a small, square JPEG, which all mail clients show."""
    image = ImageOps.exif_transpose(_decode_for_mail(data, _MAIL_PICTURE_SIZE))
    image = ImageOps.fit(image, _MAIL_PICTURE_SIZE, Image.Resampling.LANCZOS)
    plate = Image.new("RGB", image.size, "white")
    plate.paste(image, mask=image.convert("RGBA"))
    return Converted(_encode(plate, "jpg", THUMBNAIL_QUALITY))


def _scale_to_fit(image: Image.Image, box: tuple[int, int]) -> Image.Image:
    """Scale a picture to fit a box. Pillow's own functions can round a side to zero."""
    scale = min(box[0] / image.width, box[1] / image.height)
    width, height = (max(1, round(side * scale)) for side in image.size)
    return image.resize((width, height), Image.Resampling.LANCZOS, reducing_gap=2.0)


def _decode_for_mail(data: bytes, size: tuple[int, int]) -> Image.Image:
    extension = extension_of(data)
    image = _decode(data, extension, max(size)) if extension else None
    if image is None:
        raise RefusedPicture(_DAMAGED)
    return _to_rgb(image)


def _decode(data: bytes, extension: str, at_least: int = 0) -> Image.Image | None:
    """Decode the first frame of a picture, or return None if it is damaged.

    :param at_least: if given, a JPEG may be decoded at a reduced scale, as long as its
        sides keep at least this many pixels.
    """
    try:
        image = Image.open(BytesIO(data), formats=[_FORMATS[extension]])
        if at_least:
            image.draft(None, (at_least, at_least))
        image.load()
    except Image.DecompressionBombError, Image.DecompressionBombWarning:
        raise RefusedPicture(_TOO_MANY_PIXELS) from None
    except MemoryError:
        raise
    except Exception:  # Pillow's decoders raise many kinds of exception.
        return None
    return image


def _must_encode(image: Image.Image, extension: str) -> bool:
    """Return whether a picture must be re-encoded to rotate it or remove metadata."""
    if extension == "avif":
        return bool(image.info.get("exif") or image.info.get("xmp"))
    if extension != "jpg" and getattr(image, "is_animated", False):
        return False
    try:
        return image.getexif().get(ExifTags.Base.Orientation) in range(2, 9)
    except Exception:  # Browsers also ignore EXIF data that they cannot read.
        image.info.pop("exif", None)
        return False


def _to_rgb(image: Image.Image) -> Image.Image:
    if image.mode.startswith("I"):  # Converting would clip 16-bit greys to white.
        image = image.point(lambda grey: grey / 256).convert("L")
    if image.mode in ("1", "L", "LA"):
        image.info.pop("icc_profile", None)  # A grey profile is invalid for RGB.
    mode = "RGBA" if image.has_transparency_data else "RGB"
    return image if image.mode == mode else image.convert(mode)


def _encode(image: Image.Image, extension: str, quality: int, **options: Any) -> bytes:
    encoded = BytesIO()
    image.save(
        encoded,
        _FORMATS[extension],
        quality=quality,
        speed=9,  # AVIF's default takes a minute for a large photo.
        icc_profile=image.info.get("icc_profile"),
        exif=b"",
        xmp=b"",
        **options,
    )
    return encoded.getvalue()
