"""Each further format of cameras loses its location, or is refused."""

import struct
from io import BytesIO
from random import Random
from types import SimpleNamespace

import pytest
from helpers.clients.file_rig import FileRig
from helpers.real.file_stores import FilePlace
from PIL import Image
from PIL.PngImagePlugin import PngInfo

from zmqim.gateway.uploads.location import cleaner
from zmqim.gateway.uploads.location.remover import may_keep_location
from zmqim.topology.behaviours import NO_BEHAVIOURS, Behaviours
from zmqim.topology.file_settings import FileSettings

SECRET, KEPT = b"secret 48.85812, 2.29451", b"kept as it is"
XMP = b'<x:xmpmeta><a exif:GPSLatitude="secret"/></x:xmpmeta>'


def tiff(*, is_big=False):
    """Return a file with a maker's note, and a GPS directory."""
    head, count, entry, end = ("<4sHHQ", "Q", "HHQQ", "Q") if is_big else ("<4sI", "H", "HHII", "I")
    start = struct.pack(head, b"II+\0", 8, 0, 16) if is_big else struct.pack(head, b"II*\0", 8)
    note, gps = (0x927C, 7, len(KEPT), 100), (0x8825, 18 if is_big else 4, 1, 200)
    first = start + struct.pack(f"<{count}{entry}{entry}{end}", 2, *note, *gps, 0)
    second = struct.pack(f"<{count}{entry}{end}", 1, 18, 2, len(SECRET), 300, 0)
    return b"".join(one.ljust(100, b"\0") for one in (first, KEPT, second, SECRET))


def box(kind, *parts):
    return (8 + sum(map(len, parts))).to_bytes(4) + kind + b"".join(parts)


def element(kind, *parts, has_size=True):
    size = (0x4000 + sum(map(len, parts))).to_bytes(2) if has_size else b"\xff"
    return bytes.fromhex(kind) + size + b"".join(parts)


def matroska(*, has_size):
    tracks = [
        element("ae", element("d7", bytes([number])), element("83", bytes([kind])))
        for number, kind in ((1, 1), (2, 0x11), (3, 0x21))
    ]
    blocks = (
        element("a3", b"\x81\0\0\0frame 1.23456, 7.65432"),
        element("a0", element("a1", b"\x82\0\0\0", SECRET)),
        element("a0", element("a1", b"\x82\0\0\0", KEPT)),
        element("a3", b"\x83\0\0\0secret"),
    )
    tag = element("67c8", element("45a3", b"LOCATION"), element("4487", b"secret"))
    parts = (
        element("1654ae6b", *tracks),
        element("1f43b675", *blocks, has_size=has_size),
        element("1254c367", element("7373", tag)),
    )
    return element("1a45dfa3", element("4282", b"webm")) + element(
        "18538067", *parts, has_size=has_size
    )


CANON = bytes.fromhex("85c0b687820f11e08111f4ce462b6a48")
FILES = {
    "BigTIFF": tiff(is_big=True),
    "CR3": box(b"ftyp", b"crx \0\0\0\1")
    + box(b"moov", box(b"uuid", CANON, box(b"CMT1", tiff()), box(b"CMT4", tiff()[:8], SECRET)))
    + box(b"uuid", bytes.fromhex("be7acfcb97a942e89c71999491e3afac"), XMP),
    "RAF": b"FUJIFILMCCD-RAW ".ljust(84, b"\0")
    + struct.pack(">IHHH6s", 88, 0xFFD8, 0xFFE1, 408, b"Exif")
    + tiff(),
    "JPEG XL": box(b"JXL ", b"\r\n\x87\n")
    + box(b"brob", b"Exif", SECRET)
    + box(b"jxlc", KEPT)
    + box(b"xml ", XMP),
    "MKV with a title": element("1a45dfa3")
    + element("18538067", element("1549a966", element("7ba9", SECRET), element("4d80", KEPT))),
    "MKV": matroska(has_size=True),
    "recorded WebM": matroska(has_size=False),
}
OGG = b"OggS\0\2".ljust(28, b"\0")
AVI = b"RIFF\0\0\0\0AVI " + SECRET
ASF = bytes.fromhex("3026b2758e66cf11").ljust(30, b"\0")
ASF_STREAM = bytes.fromhex("9107dcb7b7a9cf11").ljust(24, b"\0")
ASF_DATA = bytes.fromhex("3626b2758e66cf11")
WMA = ASF + bytes(2000) + ASF_STREAM + bytes.fromhex("409e69f8")
NUT_STREAM = bytes.fromhex("4e5311405bf2f9db2000")
PACK = bytes.fromhex("000001ba2100010001800813000001")
SOUND_AND_VIDEO = {
    "a.wma": (WMA + ASF_DATA, ASF_STREAM + bytes.fromhex("c0ef19bc")),
    "a.flv": (b"FLV\1\4\0\0\0\x09\0\0\0\0", b"\x09\0\0\5" + bytes(7) + b"\x17"),
    "a.mpg": (PACK + bytes.fromhex("bb00098008130420"), PACK + b"\xe0"),
    "a.nut": (b"nut/multimedia container\0" + NUT_STREAM + b"\1", NUT_STREAM + b"\0"),
    "a.oga": (OGG + b"fishead\0" + OGG + b"\1vorbis", OGG + b"\x80theora"),
    "a.rm": (b".RMF\0audio/x-pn-realaudio", b"video/x-pn-realvideo"),
}


def test_uploads_lose_their_position_and_keep_the_rest(tmp_path):
    with FileRig(FilePlace(tmp_path), remove_location=True, strict_videos=True) as rig:
        for name, before in FILES.items():
            after = rig.client.get(rig.stored(before)["url"]).content
            assert (b"secret" in after, KEPT in after, len(after)) == (False, True, len(before))
            assert (b"7.65432" in after) == (b"7.65432" in before), name
        assert rig.client.get(rig.stored(AVI)["url"]).content == AVI


def test_a_refusal_names_the_format(tmp_path):
    with FileRig(FilePlace(tmp_path), 'defaults = "0.8"\n') as rig:
        answer = rig.upload(AVI)
    assert (answer.status_code, answer.json()["code"]) == (400, "location_not_removed")
    assert "cannot clean the format AVI" in answer.text


@pytest.mark.parametrize(
    ("head", "is_video"),
    [
        (AVI, True),
        (3 * b"\0\0\0\0G@\0".ljust(192, b"\xff"), True),
        (3 * b"G@\x11".ljust(188, b"\xff"), True),
        (bytes.fromhex("060e2b34020501010d010201"), True),
        (OGG + b"\x01vorbis" + OGG + b"\x80theora", True),
        (b"FLV\x01\x05\0\0\0\x09", True),
        (bytes.fromhex("3026b2758e66cf11a6d9"), True),
        (b"\0\0\x01\xba\x44", True),
        (b"DKIF\0\0", True),
        (b"FOVb\2\0\2\0", False),
        (box(b"jP  ", b"\r\n\x87\n"), False),
    ],
)
def test_a_format_without_a_cleaner_is_refused_with_the_new_defaults(head, is_video):
    spool, new = SimpleNamespace(head=head), Behaviours(uncleaned_formats_refused=True)
    assert may_keep_location(spool, FileSettings(strict_videos=True), NO_BEHAVIOURS)
    assert not may_keep_location(spool, FileSettings(strict_videos=True), new)
    assert may_keep_location(spool, FileSettings(), new) == is_video


def test_the_type_or_the_name_reveals_a_video_of_an_unknown_format(tmp_path):
    unknown, other = b"DKIF\0\0 \0VP80" + SECRET, "application/octet-stream"
    files = {
        ("clip", unknown, "video/x-ivf"): 400,
        ("clip.IVF", unknown, other): 400,
        ("clip.mp4", box(b"free", b"") + SECRET, other): 400,
        ("clip.bin", unknown, other): 200,
        ("voice.ogg", OGG + b"OpusHead", "video/ogg"): 200,
        ("code.ts", "const café = 1;\r\n".encode(), "video/mp2t"): 200,
    }
    with FileRig(FilePlace(tmp_path), 'defaults = "0.8"\n') as rig:
        assert {file: rig.upload({"file": file}).status_code for file in files} == files


def test_a_picture_in_a_video_track_is_cleaned_or_refused(tmp_path):
    def video(frame):
        track = element("ae", element("d7", b"\1"), element("86", b"V_MS/VFW/FOURCC"))
        cluster = element("1f43b675", element("a3", b"\x81\0\0\0", frame))
        return element("1a45dfa3") + element("18538067", element("1654ae6b", track), cluster)

    text, png = PngInfo(), BytesIO()
    text.add_text("GPSCoordinates", SECRET.decode())
    Image.new("RGB", (2, 2)).save(png, "PNG", pnginfo=text)
    with FileRig(FilePlace(tmp_path), remove_location=True, strict_videos=True) as rig:
        after = rig.client.get(rig.stored(video(png.getvalue()))["url"]).content
        assert (b"secret" in after, b"IDAT" in after) == (False, True)
        assert rig.upload(video(tiff())).status_code == 400


def test_a_damaged_file_keeps_its_size(tmp_path):
    random = Random(1)
    for whole in 100 * list(FILES.values()):
        damaged = bytearray(whole[: random.randrange(17, len(whole) + 1)])
        damaged[random.randrange(16, len(damaged))] = random.choice((0, 255, random.randrange(256)))
        with (tmp_path / "file").open("w+b", buffering=0) as file:
            file.write(damaged)
            cleaned = cleaner._clean(file)
        assert cleaned.fault or cleaned.size == len(damaged)
        assert (tmp_path / "file").stat().st_size == len(damaged)


def test_sound_passes_unless_the_file_also_has_a_video(tmp_path):
    with FileRig(FilePlace(tmp_path), 'defaults = "0.8"\n') as rig:
        for name, (sound, video) in SOUND_AND_VIDEO.items():
            assert rig.stored(sound)["size"] == len(sound), name
            assert rig.upload(sound + video).status_code == 400, name
        assert rig.upload(WMA).status_code == 400  # The rest of its header may declare a video.
        for mp3 in (b"ID3\4\0\0", b"\xff\xfb\x90\0"):
            assert rig.upload({"file": ("voice.mpeg", mp3, "video/mpeg")}).status_code == 200
