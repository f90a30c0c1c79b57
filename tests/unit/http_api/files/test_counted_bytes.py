"""A quota and `[public]` count all bytes that an upload stores."""

import io
from random import Random

from helpers.clients.file_rig import BACKEND, TEAM, FileRig
from helpers.clients.me_rig import ALL_FEATURES, outcome
from helpers.cores.file_partition import WAIT_MS, FilePartition
from PIL import Image

from zmqim.chat.features.files import model as files
from zmqim.chat.features.partition.model import RaiseVersion
from zmqim.releases import V0_5


def test_a_thumbnail_counts_from_the_upgrade_on_and_no_count_stays_behind():
    partition, info = FilePartition(), files.FileInfo(5_000, thumbnail_size=9_000)

    def upload(number):
        file_id, _ = partition.reserve(number=number)
        partition.apply(files.ConfirmFile(file_id, info, WAIT_MS))
        return file_id

    def usage():
        return partition.query(files.UsageQuery("ann")).size

    old = upload("old")
    partition.apply(RaiseVersion(V0_5.log_version))
    new = upload("new")
    assert usage() == 19_000
    partition.apply(files.AbandonFile(old))
    assert usage() == 14_000
    partition.apply(files.AbandonFile(new))
    assert usage() == 0


def test_a_small_picture_with_a_large_thumbnail_does_not_pass_the_quota(file_place):
    dice, picture = Random(1), io.BytesIO()
    image = Image.frombytes("P", (677, 677), (dice.randbytes(257) * 2_000)[: 677 * 677])
    image.putpalette(dice.randbytes(1_024), "RGBA")
    image.save(picture, "png")
    with FileRig(file_place, user_bytes_max=40_000) as rig:
        assert picture.tell() < 40_000
        assert outcome(rig.upload(picture.getvalue())) == (413, "quota_exceeded")
        assert not rig.place.objects()


def test_uploads_and_copies_share_the_bytes_of_a_day(file_place):
    with FileRig(file_place, f"{ALL_FEATURES}public.file_bytes_per_day = 50_000\n") as rig:
        rig.port.partition.apply(RaiseVersion(V0_5.log_version))
        rig.gateway.core.limit_users(rig.port.context.topology)
        content, limited = bytes(20_000), (429, "limit_reached")
        copy = {**TEAM, "file_id": rig.stored(content)["file_id"], "client_msg_no": "n"}
        answers = [rig.call(rig.tokens["ann"], "/file/copy", **copy) for _ in range(2)]
        assert list(map(outcome, answers)) == [200, limited]
        assert outcome(rig.upload(content)) == outcome(rig.upload(iter([content]))) == limited
        assert outcome(rig.upload(content, "bob")) == 200
        assert outcome(rig.upload(content, BACKEND, from_uid="ann")) == 200
