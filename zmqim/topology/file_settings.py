"""The table `[files]`. docs/operate/files.md describes each key."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass, fields
from typing import Final

from zmqim.formats.toml_tables import Table
from zmqim.limits import MB

FOLDER_DEFAULT: Final = "files"
FILE_BYTES_MOST: Final = 5_000 * MB
"""Maximum of `file_bytes_max`, because S3 takes no more in one request. When reached: the topology
is refused."""

_DAY_SECONDS: Final = 86_400
_IDLE_SECONDS_MOST: Final = 50
"""An HTTP connection closes after 60 s of silence, and the refusal must come before."""
_BUCKET_KEYS: Final = (
    "endpoint", "region", "prefix", "virtual_hosted", "secret_file", "secret_env",
)  # fmt: skip
_NAME: Final = r"\w[\w.-]{0,127}"


@dataclass(frozen=True, slots=True)
class FileSettings:
    """The table `[files]`: the bounds of uploads, and the store of their bytes."""

    file_bytes_max: int = 100 * MB
    user_bytes_max: int = 10_240 * MB
    """0 if users have no quota."""
    public_url: str = ""
    private: bool = False
    remove_location: bool = False
    link_seconds: int = 600
    unsent_seconds: int = _DAY_SECONDS
    upload_idle_seconds: int = 30
    folder: str = FOLDER_DEFAULT
    """The default is inside the data folder. Any other folder has an absolute path."""
    shared_folder: bool = False
    bucket: str = ""
    """Empty if the folder keeps the files."""
    endpoint: str = ""
    region: str = "us-east-1"
    prefix: str = "zmqim"
    virtual_hosted: bool = False
    versions_expire: bool = False
    """True if the operator has given the bucket a rule that deletes old versions."""
    secret_file: str = ""
    secret_env: str = ""

    @property
    def title(self) -> str:
        """The table's name in messages for the operator."""
        return "[files]"

    @property
    def store(self) -> list[object]:
        """The values that say where the files are, and how to get there."""
        return [getattr(self, key) for key in ("folder", "bucket", *_BUCKET_KEYS)]

    @property
    def has_own_folder(self) -> bool:
        """True if the folder is not the one inside the data folder."""
        return self.folder != FOLDER_DEFAULT


def read_files(table: Table, hosts: int, read_url: Callable[[Table, str], str]) -> FileSettings:
    """Read the table `[files]` of a topology with this number of hosts."""
    table.only(field.name for field in fields(FileSettings))
    usual = FileSettings()

    def url(key: str) -> str:
        found = read_url(table, key).rstrip("/") if key in table else ""
        if re.search(r"[?#@\s]", found):
            table.fault(key, "must have no query, no login and no space")
        return found

    def seconds(key: str, most: int) -> int:
        return table.integer(key, getattr(usual, key), 1, most)

    settings = FileSettings(
        file_bytes_max=table.integer("file_bytes_max", usual.file_bytes_max, 1, FILE_BYTES_MOST),
        user_bytes_max=table.integer("user_bytes_max", usual.user_bytes_max, 0, 1 << 50),
        public_url=url("public_url"),
        private=table.flag("private", False),
        remove_location=table.flag("remove_location", False),
        link_seconds=seconds("link_seconds", 7 * _DAY_SECONDS),
        unsent_seconds=seconds("unsent_seconds", 30 * _DAY_SECONDS),
        upload_idle_seconds=seconds("upload_idle_seconds", _IDLE_SECONDS_MOST),
        folder=table.text("folder", usual.folder),
        shared_folder=table.flag("shared_folder", False),
        bucket=table.text("bucket", ""),
        endpoint=url("endpoint"),
        region=table.text("region", usual.region),
        prefix=table.text("prefix", usual.prefix).strip("/"),
        virtual_hosted=table.flag("virtual_hosted", False),
        versions_expire=table.flag("versions_expire", False),
        secret_file=table.text("secret_file", ""),
        secret_env=table.text("secret_env", ""),
    )
    _check_folder(table, settings, hosts)
    _check_bucket(table, settings)
    return settings


def _check_folder(table: Table, settings: FileSettings, hosts: int) -> None:
    if "folder" in table and not (settings.folder[:1] == "/" and settings.folder.isprintable()):
        table.fault(
            "folder",
            f"{settings.folder!r} is not an absolute path; without this key the files are in the "
            "data folder",
        )
    if settings.shared_folder and "folder" not in table:
        table.fault("shared_folder", "needs folder: the path at which each host mounts the share")
    if hosts > 1 and not (settings.bucket or settings.shared_folder):
        table.fault(
            "",
            f"the {hosts} hosts cannot share the files in a local folder: name an S3 bucket, or a "
            "folder that all hosts mount together with shared_folder = true",
        )


def _check_bucket(table: Table, settings: FileSettings) -> None:
    if not settings.bucket:
        if given := [key for key in (*_BUCKET_KEYS, "versions_expire") if key in table]:
            table.fault("", f"bucket is missing: {given[0]} is a key for S3")
        return
    for key, pattern in (("bucket", _NAME), ("region", _NAME), ("prefix", f"{_NAME}(/{_NAME})*")):
        value = getattr(settings, key)
        if not re.fullmatch(pattern, value, re.ASCII):
            table.fault(key, f"{value!r} is not a name of letters, digits, '.', '_' and '-'")
    if "endpoint" not in table:
        table.fault("", 'endpoint is missing, for example "https://s3.us-east-1.amazonaws.com"')
    if bool(settings.secret_file) == bool(settings.secret_env):
        table.fault("", "needs exactly one of secret_file, secret_env for the keys of the bucket")
