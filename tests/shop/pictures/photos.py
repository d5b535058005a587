"""Makes pictures for tests, and inspects them."""

from collections.abc import Coroutine
from io import BytesIO
from random import Random
from typing import Any, cast

from PIL import ExifTags, Image, ImageCms
from PIL.TiffImagePlugin import IFDRational
from twisted.internet.defer import Deferred
from twisted.python.failure import Failure

from cartnet.shop.pictures.names import extension_of, stem_of

RED = 255, 0, 0
CAMERA = "Pocket Camera 3000"
PROFILE = ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes()


def encode(image: Image.Image, kind: str, **options: Any) -> bytes:
    file = BytesIO()
    image.save(file, kind, **options)
    return file.getvalue()


def decode(data: bytes) -> Image.Image:
    return Image.open(BytesIO(data))


def noise(width: int, height: int, seed: int = 0) -> Image.Image:
    """Return a picture that compresses badly, with a red corner at the top left."""
    pixels = Random(seed).randbytes(3 * width * height)
    image = Image.frombytes("RGB", (width, height), pixels)
    image.paste(RED, (0, 0, width // 3, height // 3))
    return image


def exif(orientation: int = 1) -> bytes:
    """Return EXIF data with a camera's name and a GPS position."""
    tags = Image.Exif()
    tags[ExifTags.Base.Orientation] = orientation
    tags[ExifTags.Base.Model] = CAMERA
    angle = IFDRational(47), IFDRational(22), IFDRational(19, 2)
    tags.get_ifd(ExifTags.IFD.GPSInfo).update({1: "N", 2: angle, 3: "E", 4: angle})
    return tags.tobytes()


def phone_photo() -> bytes:
    """Return a 10 MB JPEG of 4032 x 3024 pixels that is to be turned clockwise."""
    options = {"quality": 90, "exif": exif(6), "icc_profile": PROFILE}
    return encode(noise(4032, 3024), "JPEG", **options)


def small(seed: int) -> bytes:
    """Return a PNG without metadata that differs for each seed."""
    return encode(noise(12, 12, seed), "PNG")


def name_of(data: bytes) -> str:
    return f"{stem_of(data)}.{extension_of(data)}"


def is_red(image: Image.Image, x: float, y: float) -> bool:
    """Return whether the pixel at these fractions of the sides is red."""
    at = int(x * image.width), int(y * image.height)
    pixel: Any = image.convert("RGB").getpixel(at)
    return bool(pixel[0] > 240 and pixel[1] < 15 and pixel[2] < 15)


def result_of[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine that has nothing to wait for."""
    outcome: list[Any] = []
    Deferred.fromCoroutine(coroutine).addBoth(outcome.append)
    assert outcome, "the coroutine is still waiting"
    if isinstance(outcome[0], Failure):
        outcome[0].raiseException()
    return cast("T", outcome[0])
