"""Photos of phones, and the names and types that people's programs send."""

import hashlib
import io

import pytest
from helpers.clients.file_rig import BACKEND, FileRig
from helpers.clients.me_rig import outcome
from helpers.real import located_pictures as made
from PIL import Image

from zmqim.chat.features.files.model import CHARGED_BYTES_MIN, FileQuery, UsageQuery
from zmqim.http_api.files.downloads.headers import headers_of
from zmqim.http_api.files.media_types import UNKNOWN, media_type_of
from zmqim.http_api.serving.form import Form


@pytest.fixture(scope="module")
def rig(file_place):
    with FileRig(file_place, remove_location=True) as found:
        yield found


@pytest.mark.parametrize(("by", "kind"), [(BACKEND, "raw"), ("ann", "chunks"), ("ann", "form")])
@pytest.mark.needs_libheif
def test_a_stored_photo_has_no_location_whatever_its_name_and_type_are(rig, by, kind):
    for photo in (made.jpeg() + made.VIDEO, made.heic()):
        form = {"file": ("a.txt", photo, "text/plain")}
        stored = rig.stored({"raw": photo, "chunks": iter([photo]), "form": form}[kind], by)
        content = rig.place.objects()[stored["file_id"]]
        assert not made.has_location(content)
        assert rig.client.get(stored["url"]).content == content
        assert (stored["size"], stored["width"], stored["height"]) == (len(content), 32, 64)
        (row,) = rig.port.partition.query(FileQuery(stored["file_id"])).rows
        assert row.info.sha256 == hashlib.sha256(content).digest()


def test_the_quota_counts_a_motion_photo_without_its_video(rig):
    stored = rig.stored(made.jpeg() + made.VIDEO + bytes(100_000), "bob")
    assert stored["size"] == len(made.jpeg())
    assert rig.port.partition.query(UsageQuery("bob")).size == CHARGED_BYTES_MIN


def test_a_picture_that_cannot_be_cleaned_is_not_stored(rig, monkeypatch):
    before = rig.place.objects().keys()
    assert outcome(rig.upload(made.jpeg()[:300])) == (400, "location_not_removed")
    monkeypatch.setattr(rig.port.locations, "_ask", lambda _file: None)
    assert outcome(rig.upload(made.jpeg())) == (503, "unavailable")
    assert rig.place.objects().keys() == before
    assert outcome(rig.upload(made.VIDEO)) == (503, "unavailable")
    assert rig.client.get(rig.stored(made.XMP)["url"]).content == made.XMP


def test_a_video_without_a_label_plays_and_has_no_location(rig):
    stored = rig.stored(made.VIDEO, name="recording")
    response = rig.client.get(stored["url"])
    assert (response.headers["content-type"], stored["size"]) == ("video/mp4", len(made.VIDEO))
    assert not made.has_location(response.content)
    (row,) = rig.port.partition.query(FileQuery(stored["file_id"])).rows
    assert row.info.sha256 == hashlib.sha256(response.content).digest()


def test_only_strict_videos_refuses_a_video_that_cannot_be_cleaned(rig, file_place):
    video = made.VIDEO + made.box(b"moov", made.box(b"cmov"))
    assert rig.client.get(rig.stored(video)["url"]).content == video
    with FileRig(file_place, remove_location=True, strict_videos=True) as strict:
        assert outcome(strict.upload(video)) == (400, "location_not_removed")


def test_a_bmp_is_a_picture(rig):
    stored = rig.stored(made.saved("bmp"))
    assert rig.client.get(stored["url"]).headers["content-type"] == "image/bmp"
    assert Image.open(io.BytesIO(rig.client.get(stored["thumbnail_url"]).content)).size == (64, 32)


@pytest.mark.needs_libheif
def test_an_hdr_photo_of_an_iphone_has_a_thumbnail(rig):
    stored = rig.stored(made.hdr_heic(1, 9))
    assert Image.open(io.BytesIO(rig.client.get(stored["thumbnail_url"]).content)).size == (32, 64)


@pytest.mark.needs_libheif
def test_a_heic_can_be_an_avatar_that_browsers_show(rig):
    response = rig.client.get(rig.stored(made.heic(), "ann", "/user/avatar")["url"])
    assert response.headers["content-type"] == "image/jpeg"
    assert Image.open(io.BytesIO(response.content)).size == (32, 64)


def test_a_pasted_name_loses_its_direction_controls(rig):
    rig.done("/user/profile_set", uid="ann", name="\u202aAnn \u2068Lee\u2069\u202c")
    assert rig.done("/user/profiles", uids=["ann"])[0]["name"] == "Ann Lee"
    assert rig.stored(name="\u202areport\u200f.pdf\u202c")["name"] == "report.pdf"


def test_a_name_without_a_visible_character_is_empty(rig):
    blank = [" \u3000", "\u3164", "\u200b", "\u2800", "\u200d \ufe0f"]
    visible = ["\u2764\ufe0f", "\u0645\u06cc\u200c\u0631", "."]
    for name in blank + visible:
        rig.done("/user/profile_set", uid="ann", name=name)
        (profile,) = rig.done("/user/profiles", uids=["ann"])
        assert profile["name"] == (name if name in visible else "")


def test_an_encoded_name_cannot_hide_its_ending(rig):
    for name in (
        "filename*=utf-8''a%E2%80%AEfdp.exe",
        'filename="=?utf-8?Q?b/a=E2=80=AEfdp.exe?="',
    ):
        headers = {"content-type": "multipart/form-data; boundary=x"}
        assert rig.stored(form_with(name.encode()), headers=headers)["name"] == "afdp.exe"


def form_with(parameters):
    return b"--x\r\nContent-Disposition: form-data; name=file; %s\r\n\r\na\r\n--x--" % parameters


@pytest.mark.parametrize(
    ("parameters", "name"),
    [
        (b"filename=other.txt; filename*=UTF-8'de'Gr%C3%BC%C3%9Fe.txt", "Grüße.txt"),
        (b"filename*=iso-8859-1''Gr%FC%DFe.txt", "Grüße.txt"),
        (b'filename="=?utf-8?B?R3LDvMOfZS50eHQ=?="', "Grüße.txt"),
        (b'filename="=?ISO-8859-1?Q?Gr=FC?= =?utf-8?q?=C3=9Fe_1.txt?="', "Grüße 1.txt"),
        (b'filename="Gr%C3%BC%C3%9Fe%201.txt"', "Grüße 1.txt"),
        ('filename="Grüße.txt"'.encode("latin-1"), "Grüße.txt"),
        ('filename="à 会议.txt"'.encode(), "à 会议.txt"),
        ("filename=会议.txt".encode(), "会议.txt"),
        (b'filename="100%25 sure, 5%.txt"', "100%25 sure, 5%.txt"),
        (b"filename=\"a; filename*=utf-8''b.txt\"", "a; filename*=utf-8''b.txt"),
        (b"filename=a.txt; filename*=punycode''b.txt", "a.txt"),
        (b"filename=a.txt; filename*=utf-8''%FF.txt", "a.txt"),
        (b'filename="=?utf-8?B?/w?=.txt"', "=?utf-8?B?/w?=.txt"),
    ],
)
def test_a_form_can_write_a_name_in_many_ways(parameters, name):
    form = Form("multipart/form-data; boundary=x", 1_000)
    assert form.file_bytes_in(form_with(parameters)) == b"a"
    assert form.finish()[0] == name


@pytest.mark.parametrize(
    ("declared", "usual"),
    [
        ("audio/x-m4a", "audio/mp4"),
        ("Audio/MP3; a=b", "audio/mpeg"),
        ("audio/x-wav", "audio/wav"),
        ("audio/vnd.dlna.adts", "audio/aac"),
        ("video/x-m4v", "video/mp4"),
        ("image/jpg", "image/jpeg"),
    ],
)
def test_another_name_of_a_type_shows_in_a_browser(declared, usual):
    assert media_type_of(declared, "file") == usual
    of_old_row = headers_of("file", declared.lower().partition(";")[0], b"", is_saved=False)
    assert dict(of_old_row)[b"content-type"] == usual.encode()
    assert media_type_of("application/x-tar", "file") == "application/x-tar"


@pytest.mark.parametrize(
    ("declared", "name", "head", "found"),
    [
        (UNKNOWN, "note", b"\xff\xf1\x50\x80", "audio/aac"),
        ("audio/mpeg", "note.mp3", b"\xff\xf1\x50\x80", "audio/aac"),
        ("", "note", b"RIFF\0\0\0\0WAVE", "audio/wav"),
        ("", "note", made.box(b"ftyp", b"M4A \0\0\0\0isom"), "audio/mp4"),
        ("audio/*", "note", made.VIDEO, "audio/mp4"),
        ("", "note.m4a", made.VIDEO, "audio/mp4"),
        ("", "clip.3gp", made.VIDEO, "video/mp4"),
        ("", "clip", b"\x1a\x45\xdf\xa3\x42\x82\x84webm", "video/webm"),
        ("", "clip.ogv", b"OggS", "video/ogg"),
        ("", "song.flac", b"ID3\4", "audio/flac"),
        ("", "raw", made.box(b"ftyp", b"crx \0\0\0\0isom"), UNKNOWN),
        ("", "page.html", b"ID3<script>", "text/html"),
        ("audio/*", "page", b"<html><script>", UNKNOWN),
        ("", "drawing", b"<svg onload=''>", UNKNOWN),
        ("", "paper", b"%PDF-1.7", UNKNOWN),
    ],
)
def test_the_first_bytes_tell_only_audio_and_video(declared, name, head, found):
    assert media_type_of(declared, name, head) == found
