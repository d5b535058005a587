"""Uploads are turned upright and lose their metadata; thumbnails are scaled down."""

import shutil
import subprocess
import zlib
from collections.abc import Iterator
from random import Random
from typing import Any

import pytest
from PIL import Image, PngImagePlugin
from twisted.internet.task import Clock

from cartnet.base import child_process
from cartnet.base.worker_process import IDLE_SECONDS
from cartnet.shop.pictures import metadata
from cartnet.shop.pictures.image_process import Converted, ImageProcess, RefusedPicture
from cartnet.shop.pictures.images import make_mail_logo, make_thumbnail, prepare_upload
from cartnet.shop.pictures.names import extension_of
from tests.shop.memory import counting_bytes, memory_seams
from tests.shop.pictures.photos import (
    CAMERA,
    PROFILE,
    decode,
    encode,
    exif,
    is_red,
    noise,
    result_of,
    small,
)

pytestmark = pytest.mark.standard

KINDS = ["JPEG", "PNG", "WEBP", "AVIF", "GIF"]
XMP = f'<x:xmpmeta xmlns:x="adobe:ns:meta/">{CAMERA}</x:xmpmeta>'.encode()


def flag(width: int = 300, height: int = 210) -> Image.Image:
    """Return a white picture with a red corner at the top left."""
    image = Image.new("RGB", (width, height), "white")
    image.paste("red", (0, 0, width // 3, height // 3))
    return image


def with_metadata(kind: str, orientation: int = 1) -> bytes:
    text = PngImagePlugin.PngInfo()
    text.add_text("Author", CAMERA)
    options: dict[str, Any] = {"exif": exif(orientation), "xmp": XMP, "pnginfo": text}
    return encode(flag(), kind, comment=CAMERA, icc_profile=PROFILE, **options)


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("animated", [False, True])
def test_clean_file_keeps_its_bytes(kind: str, animated: bool) -> None:
    options: dict[str, Any] = {"progressive": animated, "icc_profile": PROFILE}
    if animated and kind != "JPEG":
        options |= {"save_all": True, "append_images": [noise(60, 40, 1)], "loop": 0}
    data = encode(noise(60, 40), kind, **options)

    assert prepare_upload(data) == Converted(data)
    assert make_thumbnail(data, 160).data == data


@pytest.mark.parametrize("kind", KINDS)
def test_metadata_is_removed(kind: str) -> None:
    """Also from a preview that is appended to the file, and from thumbnails."""
    data = with_metadata(kind)
    assert CAMERA.encode() in data
    if kind != "AVIF":
        data += with_metadata("JPEG")

    stored = prepare_upload(data).data

    for served in (stored, *(make_thumbnail(data, w).data for w in (160, 480))):
        assert CAMERA.encode() not in served
        assert not decode(served).getexif()
        assert kind == "GIF" or decode(served).info["icc_profile"] == PROFILE
    assert kind == "AVIF" or decode(stored).tobytes() == decode(data).tobytes()


@pytest.mark.skipif(shutil.which("exiftool") is None, reason="needs exiftool")
@pytest.mark.full
@pytest.mark.parametrize("kind", KINDS[:-1])
def test_exiftool_finds_no_metadata(kind: str) -> None:
    def tags(data: bytes) -> bytes:
        command = [
            "exiftool",
            "-a",
            "-s",
            "-exif:all",
            "-xmp:all",
            "-comment",
            "-author",
            "-",
        ]
        return subprocess.run(command, input=data, capture_output=True).stdout

    for orientation in (1, 6):
        data = with_metadata(kind, orientation)
        assert b"GPSLatitude " in tags(data)
        assert tags(prepare_upload(data).data) == b""
        assert tags(make_thumbnail(data, 160).data) == b""


@pytest.mark.parametrize("kind", KINDS[:-1])
@pytest.mark.parametrize(
    ("orientation", "corner"), [(2, (0.9, 0.1)), (6, (0.9, 0.1)), (8, (0.1, 0.9))]
)
def test_orientation(kind: str, orientation: int, corner: tuple[float, float]) -> None:
    data = with_metadata(kind, orientation)

    for served in (prepare_upload(data).data, make_thumbnail(data, 160).data):
        image = decode(served)
        assert is_red(image, *corner)
        assert (image.width < image.height) == (orientation > 4)
        assert not image.getexif()
        assert image.info["icc_profile"] == PROFILE


@pytest.mark.parametrize(
    ("kind", "mode"),
    [("JPEG", "CMYK"), ("JPEG", "L"), ("GIF", "P")]
    + [("PNG", mode) for mode in ("1", "LA", "P", "RGBA", "I;16")],
)
@pytest.mark.parametrize("size", [(320, 200), (640, 640), (2000, 2)])
def test_thumbnail_size(kind: str, mode: str, size: tuple[int, int]) -> None:
    data = encode(Image.new(mode, size), kind)

    thumbnail = decode(make_thumbnail(data, 160).data)

    assert thumbnail.size == (160, max(1, size[1] * 160 // size[0]))
    assert thumbnail.has_transparency_data == mode.endswith("A")


def test_thin_logo_keeps_a_row_of_pixels() -> None:
    data = encode(Image.new("RGB", (2000, 2)), "PNG")

    assert decode(make_mail_logo(data).data).height == 1


def test_damaged_files() -> None:
    """Only those that release 0.5.0 could not have accepted are refused."""
    photo = encode(noise(1100, 1100), "JPEG", quality=100, exif=exif())
    with pytest.raises(RefusedPicture, match="incomplete or damaged"):
        prepare_upload(photo[:-5000])

    stored, warning = prepare_upload(photo[:5000])

    assert "incomplete or damaged" in str(warning)
    assert CAMERA.encode() not in stored
    for junk in (b"GIF89a", b"\x89PNG\r\n\x1a\n and more", b"\xff\xd8\xff"):
        assert prepare_upload(junk).data == make_thumbnail(junk, 160).data == junk


@pytest.mark.parametrize("kind", KINDS[:3] + KINDS[4:])
def test_stripping_survives_any_damage(kind: str) -> None:
    random, data = Random(kind), with_metadata(kind)
    extension = str(extension_of(data))
    for _ in range(300):
        damaged = bytearray(data[: random.randrange(13, len(data))])
        damaged[random.randrange(12, len(damaged))] = random.randrange(256)

        stripped = metadata.strip(bytes(damaged), extension)

        assert len(stripped) <= len(damaged)


def bomb(side: int) -> bytes:
    """Return a tiny PNG that claims to be ``side`` pixels wide and high."""
    data = small(0)
    header = b"IHDR" + 2 * side.to_bytes(4) + data[24:29]
    return data[:12] + header + zlib.crc32(header).to_bytes(4) + data[33:]


class TestProcess:
    @pytest.fixture
    def process(self) -> Iterator[ImageProcess]:
        self.clock = Clock()
        process = ImageProcess(memory_seams(self.clock, counting_bytes()))
        yield process
        process.stop()

    def test_limits_and_restarts(self, process: ImageProcess) -> None:
        for side in (8_100, 60_000):
            with pytest.raises(RefusedPicture, match="64 megapixels"):
                result_of(process.convert(bomb(side)))
        child = process._child._process
        assert child is not None
        child.kill()
        child.wait()

        assert result_of(process.convert(small(1))).data == small(1)

        child = process._child._process
        self.clock.advance(IDLE_SECONDS)
        assert child is not None
        assert child.poll() is not None

    @pytest.mark.parametrize(
        ("patch", "message"),
        [
            ("lambda _: bytes(2 * p.PICTURE_MEMORY_BYTES_MAX)", "too much memory"),
            ("lambda _: signal.pause(); p.PICTURE_SECONDS_MAX = 1", "takes more than"),
        ],
    )
    def test_runaway_decoder(
        self,
        process: ImageProcess,
        patch: str,
        message: str,
        monkeypatch: pytest.MonkeyPatch,
    ) -> None:
        program = (
            "import signal\n"
            "from cartnet.shop.pictures import images, image_process as p"
            f"\nimages.prepare_upload = {patch}"
        )
        monkeypatch.setattr(child_process, "_PROGRAM", program + child_process._PROGRAM)

        with pytest.raises(RefusedPicture, match=message):
            result_of(process.convert(small(0)))
