"""Resumable uploads: the protocol of tus, its bounds, and the end of its parts."""

from base64 import b64encode
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from email.utils import parsedate_to_datetime
from random import Random
from time import time
from urllib.parse import urljoin, urlsplit
from uuid import uuid4

import pytest
from helpers.clients.file_rig import BACKEND, TEAM, FileRig, photo
from helpers.clients.me_rig import outcome
from helpers.real.file_stores import FilePlace
from helpers.real.running_cluster import wait_for

from zmqim.chat.features.files.model import AbandonFile, CleanUpQuery, ResumableQuery, SweepFiles
from zmqim.client import BlockingBackend
from zmqim.client.files import calls
from zmqim.gateway.uploads.errors import StoreDown, StoreFull
from zmqim.http_api.files.uploads import queues, resumable, unfinished

CONTENT = Random(2).randbytes(700_000)
TUS = {"tus-resumable": "1.0.0"}
BYTES = {"content-type": "application/offset+octet-stream"}


@pytest.fixture(autouse=True)
def _small_parts(monkeypatch):
    monkeypatch.setattr(resumable, "PART_BYTES_MIN", 20_000)
    monkeypatch.setattr(resumable, "PAUSE_SECONDS", 0.05)


@pytest.fixture(scope="module")
def rig(file_place):
    with FileRig(file_place) as found:
        yield found.upgraded()


@pytest.fixture(scope="module")
def tight(tmp_path_factory):
    place = FilePlace(tmp_path_factory.mktemp("files"))
    with FileRig(
        place, file_bytes_max=100_000, user_bytes_max=150_000, remove_location=True
    ) as found:
        yield found.upgraded()


class Upload:
    """A client of tus."""

    def __init__(self, rig, length=len(CONTENT), by="ann", headers=(), **more):
        self.rig, self.by, self.number = rig, by, uuid4().hex
        fields = {**TEAM, "client_msg_no": self.number, **more}
        self.metadata = ",".join(
            f"{key} {b64encode(str(value).encode()).decode()}" for key, value in fields.items()
        )
        self.url = "/me/file/uploads" if by else "/file/uploads"
        given = {"upload-length": str(length), "upload-metadata": self.metadata, **dict(headers)}
        self.created = self.ask("POST", given)
        self.url = str(self.created.url.join(self.created.headers.get("location", "")))
        self.id = urlsplit(self.url).path.rpartition("/")[2]

    def ask(self, method, headers=(), content=None, by=None):
        headers = {**TUS, **self.rig.login_of(by or self.by), **dict(headers)}
        return self.rig.client.request(method, self.url, headers=headers, content=content)

    def patch(self, offset, content, **more):
        return self.ask("PATCH", {**BYTES, "upload-offset": str(offset)}, content, **more)

    @property
    def offset(self):
        return int(self.ask("HEAD").headers["upload-offset"])

    @property
    def parts(self):
        return self.rig.port.partition.query(ResumableQuery(self.id)).rows[1].parts

    def begin(self, offset, content):
        """Return a socket that has sent a PATCH for the whole rest, but only these bytes."""
        link, url = self.rig.connect(), urlsplit(self.url)
        headers = {**TUS, **BYTES, **self.rig.login_of(self.by), "upload-offset": offset}
        headers["content-length"] = len(CONTENT) - offset
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        link.sendall(f"PATCH {url.path}?{url.query} HTTP/1.1\r\n{lines}\r\n".encode() + content)
        return link


def objects_after_clean_up(rig):
    work = rig.port.partition.query(CleanUpQuery())
    while work.removals or work.needs_sweep:
        for removal in work.removals:
            rig.run(rig.port.files.remove, removal.file_id)
        work = rig.run(rig.port.partition.apply, SweepFiles(work.removals))
    return set(rig.place.objects())


@pytest.mark.parametrize("by", ["ann", BACKEND])
def test_an_upload_goes_on_after_a_cut_and_a_silent_connection(rig, by):
    before = objects_after_clean_up(rig)
    upload = Upload(rig, by=by, filename="../猫.bin", filetype="audio/ogg")
    expires = parsedate_to_datetime(upload.created.headers["upload-expires"]).timestamp()
    assert upload.created.status_code == 201
    assert abs(expires - time() - 86_400) < 600
    with upload.begin(0, CONTENT[:70_000]) as silent:
        wait_for(lambda: upload.offset == 70_000, 30, "the gateway stores what has come")
        assert outcome(upload.ask("GET")) == (409, "upload_unfinished")
        assert rig.client.get(f"/me/files/{upload.id}").status_code == 404
        assert upload.patch(70_000, CONTENT[70_000:80_000]).headers["upload-offset"] == "80000"
        silent.sendall(b"late bytes must change nothing")
    assert outcome(upload.patch(70_000, CONTENT[70_000:])) == (409, "wrong_offset")
    assert upload.patch(80_000, CONTENT[80_000:]).status_code == 204
    head, stored = upload.ask("HEAD").headers, upload.ask("GET").json()
    assert head["upload-offset"] == head["upload-length"] == str(len(CONTENT))
    assert (head["upload-metadata"], head["cache-control"]) == (upload.metadata, "no-store")
    assert (stored["name"], stored["content_type"]) == ("猫.bin", "audio/ogg")
    assert rig.client.get(stored["url"]).content == CONTENT
    assert objects_after_clean_up(rig) - before == {upload.id}


def test_small_requests_make_few_parts_and_a_picture_gets_its_thumbnail(tight):
    content = photo()
    upload = Upload(tight, len(content))
    for offset in range(0, len(content), 120):
        assert len(upload.parts) <= 16
        assert upload.patch(offset, content[offset : offset + 120]).status_code == 204
    stored = upload.ask("GET").json()
    assert (stored["content_type"], stored["width"]) == ("image/jpeg", 300)
    assert tight.client.get(stored["thumbnail_url"]).status_code == 200
    assert upload.ask("DELETE").status_code == 204
    assert not objects_after_clean_up(tight)


def test_a_picture_that_keeps_its_location_ends_its_upload(tight):
    upload = Upload(tight, 8)
    assert upload.patch(0, b"\xff\xd8\xff\xe0").status_code == 204
    assert outcome(upload.patch(4, b" cut")) == (400, "location_not_removed")
    assert upload.ask("HEAD").status_code == 404
    assert not objects_after_clean_up(tight)


def test_unfinished_uploads_count_towards_the_quota(tight):
    assert outcome(Upload(tight, 100_001).created) == (413, "file_too_large")
    first = Upload(tight, 100_000)
    assert outcome(Upload(tight, 60_000).created) == (413, "quota_exceeded")
    assert outcome(tight.upload(bytes(60_000))) == (413, "quota_exceeded")
    assert first.ask("DELETE").status_code == 204
    assert Upload(tight, 60_000).ask("DELETE").status_code == 204


def test_a_new_upload_replaces_only_a_forsaken_one(tight, monkeypatch):
    monkeypatch.setattr(resumable, "UNFINISHED_UPLOADS_MAX", 2)
    first, second = Upload(tight, 9, "bob"), Upload(tight, 9, "bob")
    assert outcome(Upload(tight, 9, "bob").created) == (429, "too_many_requests")
    first.patch(0, b"1")
    monkeypatch.setattr(resumable, "FORSAKEN_MS", -60_000)
    third = Upload(tight, 9, "bob")
    assert [one.ask("DELETE").status_code for one in (first, second, third)] == [204, 404, 204]


def test_a_retry_replaces_its_upload_and_leaves_the_other_files_of_its_message(tight):
    def begun(length=9, **name):
        return Upload(tight, length, client_msg_no="album", **name)

    uploads = [begun(name="a"), begun(name="b"), begun(10, name="a"), begun(), begun()]
    uploads.append(begun(name="a"))
    assert [one.ask("DELETE").status_code for one in uploads] == [404, 204, 204, 204, 204, 204]


def test_at_the_quota_a_retry_replaces_its_upload_of_another_length(tight):
    first = Upload(tight, 100_000, client_msg_no="video", name="a")
    other = Upload(tight, 90_000, client_msg_no="video", name="b")
    assert outcome(other.created) == (413, "quota_exceeded")
    second = Upload(tight, 90_000, client_msg_no="video", name="a")
    assert [one.ask("HEAD").status_code for one in (first, second)] == [404, 200]
    plain = tight.stored(bytes(80_000), client_msg_no="video")
    assert second.ask("HEAD").status_code == 404
    tight.run(tight.port.partition.apply, AbandonFile(plain["file_id"]))


def test_at_the_quota_only_as_many_rested_uploads_give_way_as_help(tight, monkeypatch):
    first, second = Upload(tight, 30_000), Upload(tight, 30_000)
    first.patch(0, b"1")
    finished = Upload(tight, 60_000)
    finished.patch(0, bytes(60_000))
    monkeypatch.setattr(unfinished, "FORSAKEN_MS", -60_000)
    assert outcome(Upload(tight, 100_000).created) == (413, "quota_exceeded")
    assert [one.ask("HEAD").status_code for one in (first, second)] == [200, 200]
    uploads = [first, second, finished, Upload(tight, 50_000)]
    assert [one.ask("DELETE").status_code for one in uploads] == [204, 404, 204, 204]


def test_a_finished_upload_is_found_until_its_message_is_sent(rig):
    upload = Upload(rig, 3)
    upload.patch(0, b"abc")
    assert upload.offset == 3
    rig.sent("ann", "team", "the file", upload.number)
    assert [upload.ask(one).status_code for one in ("HEAD", "GET")] == [404, 200]


def test_requests_wait_for_the_limits_of_their_user(tmp_path):
    def send(number):
        upload = Upload(slow, 3)
        return upload.patch(0, b"%03d" % number).status_code, upload.ask("GET").json()["size"]

    with FileRig(FilePlace(tmp_path)) as slow, ThreadPoolExecutor(40) as pool:
        context = slow.upgraded().port.context
        # The burst has 110 requests.
        me = replace(context.topology.me, calls_per_second=11)
        context.topology = replace(context.topology, me=me)
        slow.client = slow.listen(me="yes")
        slow.tokens["ann"] = slow.log_in("ann")
        assert list(pool.map(send, range(40))) == [(204, 3)] * 40


def test_a_request_that_waits_too_long_gets_a_status_that_clients_retry(rig, monkeypatch):
    monkeypatch.setattr(queues, "USER_RESUMABLE_UPLOADS_MAX", 1)
    monkeypatch.setattr(queues, "TUS_WAIT_SECONDS_MAX", 0.1)
    first, second = Upload(rig, by="bob"), Upload(rig, 3, "bob")
    with first.begin(0, CONTENT[:1_000]):
        wait_for(lambda: first.parts, 10, "the first part")
        assert outcome(second.patch(0, b"abc")) == (503, "unavailable")
    wait_for(lambda: second.patch(0, b"abc").status_code == 204, 10, "the place is free")
    assert [one.ask("DELETE").status_code for one in (first, second)] == [204, 204]


def test_only_its_user_reaches_an_upload_and_needs_the_right_to_send(rig):
    assert Upload(rig, by="eve").created.status_code == rig.upload(by="eve").status_code == 403
    upload = Upload(rig, 4, "bob")
    assert [upload.ask(one, by="ann").status_code for one in ("HEAD", "GET", "DELETE")] == [404] * 3
    assert upload.patch(0, b"mine", by="ann").status_code == 404
    assert upload.ask("HEAD", {"authorization": ""}).status_code == 401
    rig.done("/channel/subscriber_remove", **TEAM, subscribers=["bob"])
    assert upload.patch(0, b"late").status_code == 403
    assert (upload.offset, upload.ask("DELETE").status_code) == (0, 204)
    rig.done("/channel/subscriber_add", **TEAM, subscribers=["bob"])


def test_the_address_of_an_upload_stays_below_the_path_of_a_proxy(rig):
    upload = Upload(rig, 6)
    public = "https://example.com/chat/me/file/uploads"
    assert urljoin(public, upload.created.headers["location"]).startswith(f"{public}/{upload.id}?")
    assert upload.ask("DELETE").status_code == 204


@pytest.mark.parametrize(
    ("prefix", "start"),
    [("/", "/me/file/"), ("/a/b/", "/a/b/me/file/"), ("//other.example", ""), ("", "")],
)
def test_a_proxy_can_tell_its_path(rig, prefix, start):
    upload = Upload(rig, 0, headers={"x-zmqim-prefix": prefix})
    assert upload.created.headers["location"].startswith(f"{start}uploads/{upload.id}?")


@pytest.mark.parametrize("headers", [{}, {"x-forwarded-prefix": "/api"}])
def test_the_address_of_an_upload_stays_below_a_path_that_a_proxy_renames(rig, headers):
    upload = Upload(rig, 0, headers=headers)
    public = "https://example.com/api/uploads"
    assert urljoin(public, upload.created.headers["location"]).startswith(f"{public}/{upload.id}?")


@pytest.mark.parametrize("folder", ["/uploads/", "/"])
def test_a_client_may_resolve_the_address_of_an_upload_against_the_host(rig, folder):
    upload = Upload(rig, 4, "bob")
    upload.url = f"{folder}{upload.id}?{urlsplit(upload.url).query}"
    assert upload.ask("HEAD", {"authorization": ""}).status_code == 401
    assert upload.ask("HEAD", by="ann").status_code == 404
    assert (upload.patch(0, b"mine").status_code, upload.offset) == (204, 4)


def test_a_ban_stops_the_bytes_of_a_running_request(rig):
    upload, user = Upload(rig, by="bob"), {"channel_id": "bob", "channel_type": 1}
    with upload.begin(0, CONTENT[:1_000]) as link:
        wait_for(lambda: upload.parts, 10, "the first part")
        rig.done("/channel/info", **user, ban=1)
        link.sendall(CONTENT[1_000:2_000])
        answer = link.recv(100)
    rig.done("/channel/info", **user, ban=0)
    rig.tokens["bob"] = rig.log_in("bob")
    assert answer.startswith(b"HTTP/1.1 403")
    assert (upload.offset, upload.ask("DELETE").status_code) == (1_000, 204)


def test_a_fault_of_the_store_costs_only_the_last_bytes(rig, monkeypatch):
    async def fail(*_):
        raise StoreDown("down")

    upload = Upload(rig, 6)
    upload.patch(0, b"abc")
    with monkeypatch.context() as patch:
        patch.setattr(rig.port.files, "put", fail)
        assert outcome(upload.patch(3, b"def")) == (503, "unavailable")
    assert upload.patch(upload.offset, b"def").status_code == 204
    assert rig.place.objects()[upload.id] == b"abcdef"


def test_an_upload_with_a_lost_part_ends(rig):
    upload = Upload(rig, 6)
    upload.patch(0, b"abc")
    rig.run(rig.port.files.delete, upload.parts[0].part_id)
    assert outcome(upload.patch(3, b"def")) == (404, "upload_not_found")
    assert upload.ask("HEAD").status_code == 404


def test_an_empty_file_is_whole_at_once_and_stays_with_its_message(rig):
    upload = Upload(rig, 0)
    url = upload.ask("GET").json()["url"]
    rig.sent("ann", "team", url, upload.number)
    assert upload.ask("POST", {"x-http-method-override": "DELETE"}).status_code == 204
    assert rig.client.get(url).status_code == 200


def test_a_file_that_fits_the_disk_only_once_takes_one_request(tight, monkeypatch):
    def check_free_space(size):
        if size > 50_000:
            raise StoreFull("full")

    monkeypatch.setattr(tight.port.files.folder, "check_free_space", check_free_space)
    monkeypatch.setattr(calls, "RESUMABLE_BYTES_MIN", 1)
    assert outcome(Upload(tight, 50_001).created) == (507, "store_full")
    assert outcome(Upload(tight, 25_001).created) == (404, "resuming_off")
    backend = BlockingBackend(str(tight.client.base_url), tight.tokens[BACKEND])
    stored = backend.upload("cy", "dan", CONTENT[:50_000], client_msg_no="2")
    assert backend.read_file(stored.url) == CONTENT[:50_000]
    tight.run(tight.port.partition.apply, AbandonFile(stored.file_id))


def test_a_long_name_in_any_script_needs_no_type(rig):
    name = "文" * 250 + ".webm"
    upload = Upload(rig, 3, filetype="", filename=name)
    assert upload.created.headers["upload-offset"] == "0"
    upload.patch(0, b"abc")
    stored = upload.ask("GET").json()
    assert (stored["name"], stored["content_type"]) == (name, "video/webm")


def test_the_sdk_begins_again_if_its_upload_has_ended(rig, monkeypatch):
    monkeypatch.setattr(calls, "RESUMABLE_BYTES_MIN", 1)
    real, lost = rig.port.files.put, []

    async def lose_first_part(key, spool):
        await real(key, spool)
        if not lost:
            lost.append(key)
            await rig.port.files.delete(key)

    monkeypatch.setattr(rig.port.files, "put", lose_first_part)
    backend = BlockingBackend(str(rig.client.base_url), rig.tokens[BACKEND])
    stored = backend.upload("cy", "dan", 2 * CONTENT, client_msg_no="1")
    assert (backend.read_file(stored.url), len(lost)) == (2 * CONTENT, 1)


def test_bad_requests_change_nothing(tight):
    for headers in (
        {"upload-length": "-1"},
        {"upload-length": "", "upload-defer-length": "1"},
        {"upload-metadata": "name a b"},
        {"upload-metadata": "name Y"},
        {"upload-metadata": "name YQ=="},
        {"upload-metadata": "a" * 5_000},
    ):
        assert outcome(Upload(tight, 4, headers=headers).created) == (400, "bad_request")
    upload = Upload(tight, 4)
    old = upload.ask("HEAD", {"tus-resumable": "0.2.2"})
    assert (old.status_code, old.headers["tus-version"]) == (412, "1.0.0")
    assert upload.ask("PATCH", {"upload-offset": "0"}, b"a").status_code == 415
    assert upload.patch("x", b"a").status_code == 400
    assert upload.patch(0, b"12345").status_code == 413
    assert upload.patch(0, iter([b"12345"])).status_code == 413
    assert upload.ask("PUT").status_code == 405
    assert (upload.offset, upload.ask("DELETE").status_code) == (0, 204)
    options = tight.client.options("/me/file/uploads").headers
    assert options["tus-extension"] == "creation,termination,expiration"
    assert options["tus-max-size"] == "100000"
