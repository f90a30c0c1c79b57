"""A video loses its position and its route, and keeps its size and its frames."""

import hashlib
import io
import random
import struct
from contextlib import suppress

import pytest
from helpers.clients.file_rig import FileRig
from helpers.real.file_stores import FilePlace
from helpers.real.located_pictures import PLACE, XMP, box
from PIL import Image

from zmqim.gateway.uploads.location import cleaner
from zmqim.gateway.uploads.location.formats.movie import clean_movie
from zmqim.gateway.uploads.location.formats.open_file import whole_file
from zmqim.gateway.uploads.location.formats.pictures import clean_frame
from zmqim.gateway.uploads.location.work import CLEANING_STEPS_MAX, Budget, Uncleanable
from zmqim.gateway.uploads.picture import is_movie

FRAMES = b"frames with \xa9xyz"
BRAND = box(b"ftyp", b"mp42", bytes(4))
ANDROID = box(b"udta", box(b"\xa9xyz", PLACE))
IPHONE = box(b"meta", box(b"keys", b"com.apple.quicktime.location.ISO6709"), box(b"ilst", PLACE))
MP4_JPEG = b"mp4v esds\0\0\0\0\x03\x80\x80\x80\x1b\0\2\0\x04\x80\x80\x80\x0d\x6c"
FIRST = len(BRAND) + 8


def table(kind, *numbers):
    return box(kind, struct.pack(f">4x{len(numbers)}I", *numbers))


def track(handler, *tables, more=b""):
    media = box(b"mdia", box(b"hdlr", bytes(8), handler), box(b"minf", box(b"stbl", *tables)))
    return box(b"trak", media, more)


def movie(inner=b"", data=b"", handler=b"vide", in_track=b""):
    played = track(handler, table(b"stco", 1, FIRST), more=in_track)
    return BRAND + box(b"mdat", FRAMES, data) + box(b"moov", played, inner)


def with_samples(handler, description, sample):
    """Return a video whose second track has two samples, and a third one behind further frames."""
    start, size = FIRST + len(FRAMES), len(sample)
    tables = (
        box(b"stsd", bytes(12), description),
        table(b"stsz", 0, 3, size, size, size),
        table(b"stsc", 2, 1, 2, 1, 2, 1, 1),
        table(b"co64", 2, 0, start, 0, start + 2 * size + len(FRAMES)),
    )
    return movie(track(handler, *tables), 2 * sample + FRAMES + sample + FRAMES)


def cleaned(content):
    file = io.BytesIO(content)
    clean_movie(file, Budget())
    assert len(file.getvalue()) == len(content)
    return file.getvalue()


LOCATED = {
    "android": movie(ANDROID),
    "iphone": movie(IPHONE),
    "3gp": movie(in_track=box(b"udta", box(b"loci", bytes(4), PLACE))),
    "xmp": movie() + box(b"uuid", bytes(16), XMP),
    "trailer": movie() + b"\0\0\0\2" + PLACE,
    "cut": movie(ANDROID + box(b"free", bytes(9)))[:-12],
    "fragments": movie() + box(b"moof", ANDROID) + box(b"mdat", FRAMES),
    "voice note": movie(ANDROID + IPHONE, handler=b"soun"),
    "action camera": with_samples(b"meta", b"gpmd", PLACE),
    "route of an iphone": with_samples(b"meta", b"mebx quicktime.location.ISO6709", PLACE),
    "drone": with_samples(b"sbtl", b"tx3g", PLACE + b" (12.3456, 65.4321)"),
}


@pytest.mark.parametrize("name", LOCATED)
def test_a_video_loses_its_location_and_keeps_its_frames(name):
    before, after = LOCATED[name], cleaned(LOCATED[name])
    assert is_movie(before)
    assert PLACE not in after
    assert after.count(FRAMES) == before.count(FRAMES)
    assert table(b"stco", 1, FIRST) in after


def test_music_subtitles_and_the_orientation_stay():
    for content in (
        movie(box(b"udta", box(b"\xa9nam", b"Country and City")), handler=b"soun"),
        with_samples(b"sbtl", b"tx3g", b"What a place!"),
        with_samples(b"meta", b"mebx quicktime.video-orientation", b"upright"),
        movie()[: FIRST + 4],
    ):
        assert cleaned(content) == content


def test_a_video_that_would_keep_its_location_or_lose_its_frames_is_refused():
    for content in (
        LOCATED["action camera"] + box(b"moov", box(b"cmov")),
        LOCATED["action camera"] + box(b"moof"),
        movie().replace(b"mdat", b"data"),
        BRAND + b"\0\0\0\2" + movie(ANDROID),
    ):
        file = io.BytesIO(content)
        with pytest.raises(Uncleanable):
            clean_movie(file, Budget())
        assert file.getvalue() == content


def test_a_damaged_video_keeps_its_size_or_is_refused():
    chance = random.Random(1)
    for original in 100 * list(LOCATED.values()):
        content = bytearray(original)
        content[chance.randrange(len(content))] = chance.choice((0, 1, 9, 255))
        with suppress(Uncleanable):
            cleaned(content)


def test_photos_and_texts_are_no_movies():
    assert not any(map(is_movie, (b"\0\0\0\x18ftypheic", b"\0\0\0\x18ftypcrx ", b"The wide sea")))


def picture(kind):
    exif, file = Image.Exif(), io.BytesIO()
    exif[0x8825] = {18: "secret"}
    Image.new("RGB", (2, 2)).save(file, kind, exif=exif)
    return file.getvalue()


def test_covers_lose_their_location(tmp_path):
    cover = box(b"covr", box(b"data", b"\0\0\0\x0d", bytes(4), picture("WEBP")))
    files = (
        (with_samples(b"vide", b"jpeg", picture("JPEG")), b"\xff\xda"),
        (with_samples(b"vide", MP4_JPEG, picture("JPEG")), b"\xff\xda"),
        (with_samples(b"vide", b"png ", picture("PNG")), b"IDAT"),
        (movie(box(b"udta", cover), handler=b"soun"), b"VP8"),
    )
    with FileRig(FilePlace(tmp_path), remove_location=True, strict_videos=True) as rig:
        for before, kept in files:
            after = rig.client.get(rig.stored(before)["url"]).content
            assert (b"secret" in before, b"secret" in after) == (True, False)
            assert (len(after), after.count(kept)) == (len(before), before.count(kept))


def test_a_frame_in_which_the_budget_ends_is_not_erased(tmp_path):
    outcomes = set()
    for steps in range(200):
        (tmp_path / "frame").write_bytes(picture("PNG"))
        with (tmp_path / "frame").open("r+b") as file:
            frame = whole_file(file.fileno())
            frame.budget.spend(steps=CLEANING_STEPS_MAX - steps)
            with suppress(Uncleanable):
                clean_frame(frame)
        after = (tmp_path / "frame").read_bytes()
        assert b"IDAT" in after
        outcomes.add(b"secret" in after)
    assert outcomes == {True, False}


def test_a_video_with_an_uncleanable_cover_loses_its_tags_and_has_a_fault(tmp_path):
    in_fragments = with_samples(b"vide", b"jpeg", picture("JPEG")) + box(b"moof")
    for content in (
        with_samples(b"vide", b"tiff", picture("PNG").replace(b"\x89PNG", b"II*\0")),
        in_fragments,
    ):
        with (tmp_path / "file").open("w+b", buffering=0) as file:
            file.write(content + ANDROID)
            cleaned = cleaner._clean(file)
        after = (tmp_path / "file").read_bytes()
        assert cleaned.fault
        assert PLACE not in after
        assert cleaned.sha256 == hashlib.sha256(after).digest()
