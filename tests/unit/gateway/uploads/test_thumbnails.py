"""The child process makes small upright pictures without metadata."""

import asyncio
import io
import os
import signal
import subprocess
import sys
import threading
from types import SimpleNamespace

import pytest
from helpers.real import located_pictures
from helpers.real.opened_store import opened_store
from PIL import ExifTags, Image, ImageOps

from zmqim.gateway.uploads import child, decoder, thumbnails

pytestmark = pytest.mark.anyio


@pytest.fixture
async def maker():
    made = thumbnails.Thumbnails()
    yield made
    await made.close()
    assert made.pid == 0


@pytest.fixture
async def picture_of(maker, tmp_path):
    async def of(content):
        async with store.spool() as spool:
            await spool.write(content)
            await spool.finish()
            return await maker.of(spool, "ann")

    async with opened_store(tmp_path) as store:
        yield of


def saved(image, kind, **options):
    content = io.BytesIO()
    image.save(content, kind, **options)
    return content.getvalue()


def corners(image):
    return [value > 128 for value in image.convert("L").resize((2, 2)).tobytes()]


async def test_a_thumbnail_is_upright_and_has_no_metadata(picture_of):
    photo = Image.new("RGB", (1_280, 400))
    photo.paste("white", (0, 0, 640, 200))
    for kind, orientation in [("webp", 6), ("png", 8), *(("jpeg", one) for one in range(10))]:
        exif = Image.Exif()
        exif.update({ExifTags.Base.Orientation: orientation, ExifTags.Base.Artist: "private"})
        content = saved(photo, kind, exif=exif, comment="private", xmp=b"private")
        upright = ImageOps.exif_transpose(Image.open(io.BytesIO(content)))
        picture = await picture_of(content)
        small = Image.open(io.BytesIO(picture.thumbnail))
        assert picture[:3] == (*upright.size, f"image/{kind}")
        assert small.size == (upright.width // 2, upright.height // 2)
        assert corners(small) == corners(upright)
        assert b"private" not in picture.thumbnail
        assert not small.getexif()


@pytest.mark.parametrize("kind", ["jpeg", "png", "gif", "webp", "avif", "bmp"])
async def test_each_format_gets_a_thumbnail_without_a_turn_or_a_conversion(picture_of, kind):
    for size, small_size in (((8, 6), (8, 6)), ((800, 120), (640, 96))):
        picture = await picture_of(saved(Image.new("RGB", size), kind, xmp=b"private"))
        assert picture[:3] == (*size, f"image/{kind}")
        assert Image.open(io.BytesIO(picture.thumbnail)).size == small_size
        assert b"private" not in picture.thumbnail


def test_the_decoder_leaves_the_info_of_an_opened_file_to_pillow():
    """Pillow 13.1 cannot save an opened WebP without its `info`. Earlier versions can."""
    original = Image.open(io.BytesIO(saved(Image.new("RGB", (8, 6)), "webp")))
    original.load()
    info = dict(original.info)
    assert decoder._encoded(original, b"")[1] == "image/jpeg"
    assert original.info == info != {}


async def test_a_picture_with_a_broken_orientation_gets_a_thumbnail(picture_of):
    # The orientation is a fraction, and its offset lies behind the end of the EXIF data.
    exif = b"Exif\0\0MM\0*\0\0\0\x08\0\1\x01\x12\0\5\0\0\0\1\0\6" + bytes(6)
    for kind in ("jpeg", "webp"):
        picture = await picture_of(saved(Image.new("RGB", (8, 6)), kind, exif=exif))
        assert picture[:2] == (8, 6)


async def test_a_thumbnail_keeps_colour_and_transparency(picture_of):
    for mode, colour, kind, expected in (
        ("RGBA", (9, 9, 9, 100), "png", (9, 9, 9, 100)),
        ("RGBA", (9, 9, 9, 255), "png", (9, 9, 9)),
        ("I;16", 0x8000, "png", (128, 128, 128)),
        ("CMYK", (0, 0, 0, 0), "jpeg", (255, 255, 255)),
        ("L", 40, "gif", (40, 40, 40)),
    ):
        picture = await picture_of(saved(Image.new(mode, (3, 2), colour), kind))
        small = Image.open(io.BytesIO(picture.thumbnail))
        assert (small.size, small.getpixel((0, 0))) == ((3, 2), expected)
        assert picture.thumbnail_type == small.get_format_mimetype()


@pytest.mark.needs_libheif
async def test_each_picture_of_a_phone_has_an_upright_thumbnail(picture_of):
    pictures = located_pictures.located_pictures()
    pictures["jpeg without its end"] = pictures["jpeg"][:-2]
    for name, kind in (
        ("heic", "heic"),
        ("motion heic", "heic"),
        ("avif", "avif"),
        ("mpo", "jpeg"),
        ("motion jpeg", "jpeg"),
        ("jpeg without its end", "jpeg"),
    ):
        picture = await picture_of(pictures[name])
        assert picture[:3] == (32, 64, f"image/{kind}")
        assert corners(Image.open(io.BytesIO(picture.thumbnail))) == [False, True, False, False]
        assert not located_pictures.has_location(picture.thumbnail)


async def test_the_thumbnail_of_a_long_screenshot_shows_its_top(picture_of):
    def screenshot(width, height):
        image = Image.new("1", (width, height))
        image.paste(1, (0, 0, width, width))
        return image

    contents = {(1_440, 24_000): saved(screenshot(1_440, 24_000), "png")}
    for orientation, turn in ((3, 180), (6, 90), (8, 270)):
        exif = Image.Exif()
        exif[ExifTags.Base.Orientation] = orientation
        turned = screenshot(320, 2_000 + turn).rotate(turn, expand=True)
        contents[320, 2_000 + turn] = saved(turned, "png", exif=exif)
    for size, content in contents.items():
        picture = await picture_of(content)
        small = Image.open(io.BytesIO(picture.thumbnail))
        assert (picture[:2], small.size) == (size, (320, 640))
        assert corners(small) == [True, True, False, False]


def test_the_sandbox_of_a_decoder_can_only_compute_and_answer(tmp_path):
    script = """if True:
        import os, socket
        from zmqim.gateway.uploads.sandbox import confined
        def attempt(work):
            try:
                work()
            except OSError:
                return b"refused"
            return b"done"
        for work in (
            lambda: bytes(10_000_000),
            lambda: open("made", "w"),
            socket.socketpair,
            os.fork,
            lambda: os.kill(parent, 0),
            lambda: os.write(1, b"leak"),
        ):
            parent = os.getpid()
            print(confined(lambda: attempt(work), 100).decode())
    """
    printed = subprocess.check_output([sys.executable, "-c", script], cwd=tmp_path, text=True)
    assert printed.split() == ["done"] + ["refused"] * 5


async def test_other_bytes_are_no_picture(picture_of, maker):
    noise = Image.effect_noise((64, 64), 50)
    for content in (b"", b"<svg/>", b"BMW and other makers of cars", saved(noise, "tiff")):
        assert await picture_of(content) is None
    assert maker.pid == 0
    huge = saved(Image.new("1", (9_000, 9_000)), "png")
    for content in (b"GIF89a", saved(noise, "png")[:900], huge):
        assert await picture_of(content) is None
    assert await picture_of(saved(noise, "png"))


@pytest.mark.promise("P17")
async def test_a_picture_waits_for_only_one_picture_of_another_user(maker, monkeypatch):
    decoded, all_wait = [], threading.Event()
    monkeypatch.setattr(maker, "_ask", lambda file: all_wait.wait() and decoded.append(file))
    spools = [SimpleNamespace(head=b"GIF89a", file=uid) for uid in ("eve", "eve", "eve", "ann")]
    pictures = asyncio.gather(*(maker.of(spool, spool.file) for spool in spools))
    asyncio.get_running_loop().call_soon(all_wait.set)
    await pictures
    assert decoded == ["eve", "ann", "eve", "eve"]


@pytest.mark.slow
async def test_a_decoder_that_hangs_is_replaced(picture_of, maker, monkeypatch):
    monkeypatch.setattr(child, "WORK_SECONDS_MAX", 1)
    content = saved(Image.new("L", (9_000, 6_000)), "jpeg")
    dot = saved(Image.new("L", (1, 1)), "png")
    while not await picture_of(dot):  # A busy machine may need more time for the start.
        child.WORK_SECONDS_MAX *= 2
        assert child.WORK_SECONDS_MAX < 30
    monkeypatch.undo()
    os.kill(maker.pid, signal.SIGSTOP)
    assert await picture_of(dot) is None
    assert (await picture_of(content))[:2] == (9_000, 6_000)
