"""No file can be renamed or linked from one file system to another."""

from pathlib import Path
from tempfile import TemporaryDirectory

from helpers.clients.http_calls import Api
from helpers.real.running_cluster import topology_text, zmqim


def test_messages_and_files_can_be_on_another_disk_than_the_data_folder(new_cluster, tmp_path):
    cluster = new_cluster(topology_text(extra="partitions = 1\n[files]"))
    cluster.data.mkdir()
    with TemporaryDirectory(dir="/dev/shm", prefix="zmqim-test-") as disk:
        for name in ("storage-1", "files"):
            Path(disk, name, "lost+found").mkdir(parents=True)
            (cluster.data / name).symlink_to(Path(disk, name))
        api = Api(cluster.up().http, cluster.api_key)
        upload = "/file/upload?from_uid=ann&channel_id=bob&channel_type=1&client_msg_no=1"
        url = api.call("POST", upload, raw=b"a file")[1]["url"]
        api.sent("ann", "bob", url, client_msg_no="1")
        for words in (["segment", "seal"], ["backup", "create", str(tmp_path / "backups")]):
            done = zmqim(*words, "--data", str(cluster.data))
            assert done.returncode == 0, done.stderr
        assert "1 of 1 segments" in done.stdout
        assert "1 of 1 uploaded file" in done.stdout
        assert (api.history("bob", "ann"), api.call("GET", url)) == ([(1, url)], (200, "a file"))
        cluster.down()
