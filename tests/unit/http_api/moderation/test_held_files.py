"""A report holds the files of its message for the moderators."""

import pytest
from helpers.clients.file_rig import TEAM, FileRig
from helpers.clients.report_rig import DAY_MS

from zmqim.chat.features.files.model import SweepFiles


@pytest.mark.slow
def test_a_removal_with_recall_keeps_only_the_reported_file(file_place):
    with FileRig(file_place) as rig:
        stored = [rig.stored(b"evidence", "bob", client_msg_no=one) for one in "12"]
        first, _ = (rig.sent("bob", "team", "a file", one)["message_idstr"] for one in "12")
        report = rig.done("/report/create", **TEAM, message_id=first, reason="spam")
        rig.done("/group/remove", **TEAM, uids=["bob"], recall=True)
        assert [rig.client.get(one["url"]).status_code for one in stored] == [404, 404]
        removals = rig.port.partition.apply(SweepFiles([])).removals
        assert [one.file_id for one in removals] == [stored[1]["file_id"]]
        (kept,) = rig.done("/report/context", **report)["files"]
        assert rig.client.get(kept["url"]).content == b"evidence"


@pytest.mark.slow
@pytest.mark.parametrize("end", ["erasure", "age"])
@pytest.mark.parametrize("private", [False, True])
def test_only_moderators_get_the_file_of_a_recalled_message_until_its_end(file_place, private, end):
    with FileRig(file_place, private=private) as rig:
        stored = rig.stored(b"evidence", client_msg_no="n")
        message = {**TEAM, "message_id": rig.sent("ann", "team", "a file", "n")["message_idstr"]}
        report = rig.done("/report/create", **message, login_uid="bob", reason="illegal")
        signed = rig.done("/file/sign", file_ids=[stored["file_id"]])["files"][0]["url"]
        rig.done("/message/recall", **message)
        rig.done("/message/delete", **TEAM, message_seqs=[1])
        partition = rig.port.partition
        assert partition.apply(SweepFiles([])).removals == []
        for url in (stored["url"], signed):
            assert rig.client.get(url, headers=rig.login_of("ann")).status_code == 404
        (kept,) = rig.done("/report/context", **report)["files"]
        assert rig.client.get(kept["url"]).content == b"evidence"
        if end == "erasure":
            rig.done("/user/erase", uid="ann")
        else:
            partition.hlc += 90 * DAY_MS << 16
        assert [one.file_id for one in partition.apply(SweepFiles([])).removals] == [
            stored["file_id"]
        ]
        assert rig.client.get(kept["url"]).status_code == 404
