"""The table `[files]`."""

from __future__ import annotations

import re
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

from zmqim.base.formats.toml_tables import Table
from zmqim.limits import MB
from zmqim.releases import V0_4, V0_5, V0_6, V0_7
from zmqim.topology.declarations import NUMBER_MOST, Advice, flag, number, string
from zmqim.topology.urls import read_http_url

FOLDER_DEFAULT: Final = "files"
FILE_BYTES_MOST: Final = 5_000 * MB
"""Maximum of `file_bytes_max`, because S3 takes no more in one request. When reached: the topology
is refused."""

_DAY_SECONDS: Final = 86_400
_IDLE_SECONDS_MOST: Final = 50
"""An HTTP connection closes after 60 s of silence, and the error response must come before."""
_ROLE_KEYS: Final = ("credentials_url", "token_file", "role_arn")
_BUCKET_KEYS: Final = (
    "endpoint", "region", "prefix", "virtual_hosted", "secret_file", "secret_env", "credentials",
    *_ROLE_KEYS,
)  # fmt: skip
_NAME: Final = r"\w[\w.-]{0,127}"
_PREFIX_DEFAULT: Final = "zmqim"
_PRIVATE: Final = Advice(V0_7, True, "only the members of a channel can open its files")
_NO_LOCATION: Final = Advice(V0_7, True, "photos and videos lose their location")
_STRICT: Final = Advice(
    V0_7, True, "a video whose location cannot be removed is refused", needs="files.remove_location"
)


class Credentials(StrEnum):
    """The source of the keys of a bucket."""

    KEYS = "keys"
    SESSION = "session"
    INSTANCE_ROLE = "instance_role"
    TASK_ROLE = "task_role"
    POD_IDENTITY = "pod_identity"
    WEB_IDENTITY = "web_identity"


_KEYS_OF_ROLES: Final = {
    Credentials.INSTANCE_ROLE: ("credentials_url",),
    Credentials.TASK_ROLE: ("credentials_url",),
    Credentials.POD_IDENTITY: ("credentials_url", "token_file"),
    Credentials.WEB_IDENTITY: _ROLE_KEYS,
}


def _read_url(table: Table, key: str) -> str:
    url = read_http_url(table, key).rstrip("/")
    if re.search(r"[?#@\s]", url):
        table.fault(key, "must have no query, no login and no space")
    return url


def _read_prefix(table: Table, key: str) -> str:
    return table.text(key, _PREFIX_DEFAULT).strip("/")


def _read_credentials(table: Table, key: str) -> Credentials:
    name = table.text(key, Credentials.KEYS.value)
    if name in list(Credentials):
        return Credentials(name)
    table.fault(key, f"{name!r} is not one of {', '.join(Credentials)}")
    return Credentials.KEYS


@dataclass(frozen=True, slots=True)
class FileSettings:
    """Lets backends and users upload pictures and files, into a folder or an S3 bucket.

    With an empty table, the files are in `files/` of the data folder. Several hosts need a `bucket`
    or a `shared_folder`. Below the folder or the prefix, each cluster has its own place, which is
    named after its `cluster` and `id`.

    `replicas` does not apply to files. Stored files do not move when you change their place. If you
    remove the table, the files stay, but nothing serves or deletes them.

    A child process of each gateway makes the thumbnails, one at a time, with at most 768 MB and
    15 s. A second one removes locations, and an upload that waits 30 s for it gets status 503. If a
    child fails unexpectedly, the gateway logs `failed on a file`, at most once a minute.

    Thumbnails and avatars from HEIC need libheif 1.13 or later and libde265, which have the LGPL.
    The images have them, and `make up` installs them if it runs as root. The decoder runs only in a
    seccomp sandbox, on x86-64 and ARM64. `zmqim doctor` says what is missing.
    """

    file_bytes_max: int = number(V0_4, 100 * MB, 1, FILE_BYTES_MOST)
    """Maximum size of one file."""
    user_bytes_max: int = number(V0_4, 10_240 * MB, 0, NUMBER_MOST)
    """The storage quota of each user, with thumbnails. 0 means no quota."""
    public_url: str = string(V0_4, read=_read_url)
    """The start of each file's `url`, such as `https://chat.example.com`. Without this key, `url`
    is only a path. Payloads keep their `url` permanently, so choose an address that lasts."""
    private: bool = flag(V0_4, advised=[_PRIVATE])
    """If true, only the readers of a message can download its files. If false, anybody who has a
    file's address can download it.

    Avatars stay public. Payloads keep the same `url`, so you can switch later. An app on one of
    WuKongIM's SDKs loads `url` without a login. It needs an access token, a signed address from
    `/me/file/sign`, or `private = false`.
    """
    remove_location: bool = flag(V0_5, advised=[_NO_LOCATION])
    """If true, the gateway removes the GPS position and other location data from photos and videos
    before it stores them. It recognizes a format by the file's bytes.

    - JPEG, PNG, GIF, WebP, AVIF and HEIC lose their GPS data, and the places in EXIF, XMP and IPTC.
      They also lose C2PA manifests, unknown blocks, all maker notes except Apple's, and the video
      of a motion photo. Coordinates in captions and keywords go too, and comments with words such
      as "GPS" or "city". Pixels, orientation, colour profile, camera, time and copyright stay. So
      do animations, cleaned gain maps and further views, and the name of a place in a caption.
    - TIFF and raw photos, such as DNG, NEF, CR3 and RAF, lose their GPS data, IPTC and the places
      in XMP, previews and maker notes. A DNG loses its embedded original. JPEG XL loses all its
      metadata. A GeoTIFF is a map, so it keeps its coordinates.
    - MP4, MOV, 3GP and M4A lose XMP, unknown blocks, the data tracks of action cameras, and
      subtitles with coordinates. A video loses all its tags, and audio only if they have a
      position. The size, frames, sound, rotation and time stay. So does a position that a dashboard
      camera writes into or between the frames. Covers are cleaned, even if they are a track.
    - WebM and MKV lose the same tracks and subtitles, and their tags and title if these have a
      position. Of the attachments, only fonts and cleaned pictures stay.
    - zmqim cannot clean the pictures X3F, MRW, CRW and JPEG 2000, or the videos AVI, MTS, MXF, Ogg,
      FLV, WMV, MPEG, RealMedia, NUT, DV, WTV and GXF. zmqim tells the format by a file's first
      bytes. A binary file of another format counts as such a video if its declared type or its name
      says so, even if it is encrypted. All other files stay unchanged. So do WMA, and Ogg, FLV,
      MPEG, RealMedia and NUT with only sound.

    A picture that cannot be cleaned gets status 400. For videos, see `strict_videos`. To send a
    file unchanged, put it into a ZIP file.
    """
    strict_videos: bool = flag(V0_6, advised=[_STRICT])
    """If true, a video that `remove_location` cannot clean gets status 400. If false, the video
    passes and keeps its location. This key needs `remove_location = true`."""
    link_seconds: int = number(V0_4, 600, 1, 7 * _DAY_SECONDS)
    """Lifetime of a signed address of a private file. The address outlasts a ban of its reader."""
    unsent_seconds: int = number(V0_4, _DAY_SECONDS, 1, 30 * _DAY_SECONDS)
    """Time after which zmqim deletes an unfinished upload, or a file whose message was never
    sent."""
    upload_idle_seconds: int = number(V0_4, 30, 1, _IDLE_SECONDS_MOST)
    """Maximum time for which an upload may stall."""
    folder: str = string(V0_4, FOLDER_DEFAULT, default_in_file="")
    """The absolute path of the folder for files. By default, they are in the data folder.

    Create the folder, and give it to the cluster's user. Choose a folder below the mount point, so
    that the gateways reject uploads while the disk is not mounted. In Kubernetes, create the
    claim `CLUSTER-uploads` for it.
    """
    shared_folder: bool = flag(V0_4)
    """Set this to true if all hosts mount the same `folder`. Mount NFS with `lookupcache=positive`,
    so that each host sees a new file at once."""
    bucket: str = string(V0_4)
    """The S3 bucket for the files. All following keys are allowed only with a bucket.

    The bucket can be private, and needs no CORS rule, because clients never talk to it. Its keys
    must allow to put, get, delete and list objects. Requests use the proxy in `HTTPS_PROXY` or
    `HTTP_PROXY`, unless `NO_PROXY` lists the server.

    A gateway gathers each upload on its disk, and sends it in one request. It retries a request
    twice, and resumes a broken download. A command retries for five minutes, once the server has
    responded at all.
    """
    endpoint: str = string(V0_4, read=_read_url)
    """The URL of the S3 server without the bucket, such as `https://s3.us-east-1.amazonaws.com`.
    Required with `bucket`."""
    region: str = string(V0_4, "us-east-1")
    """The region of the bucket."""
    prefix: str = string(V0_4, _PREFIX_DEFAULT, read=_read_prefix)
    """The start of the names of all objects in the bucket."""
    virtual_hosted: bool = flag(V0_4)
    """If true, requests have the bucket in the host name, as Aliyun OSS and Tencent COS require."""
    versions_expire: bool = flag(V0_5)
    """Set this to true if a lifecycle rule of the bucket deletes old versions. This ends the
    warning of `zmqim doctor` that a bucket with versions keeps recalled and erased files.

    On AWS, use `NoncurrentVersionExpiration` after one day, and `ExpiredObjectDeleteMarker`. On
    Backblaze B2, keep only the last version.
    """
    secret_file: str = string(V0_4)
    """The file with the keys of the bucket."""
    secret_env: str = string(V0_4)
    """The environment variable with the keys of the bucket."""
    credentials: Credentials = string(
        V0_6, Credentials.KEYS, choices=tuple(Credentials), read=_read_credentials
    )
    """The source of the bucket's keys. zmqim never tries another source, and takes no keys from the
    `AWS_*` variables.

    | value | for | needs |
    |---|---|---|
    | `keys` | fixed keys | `secret_file` or `secret_env` |
    | `session` | temporary keys that you renew | `secret_file` or `secret_env` |
    | `instance_role` | the role of an EC2 machine (IMDSv2) | `credentials_url` |
    | `task_role` | the role of an ECS task | `credentials_url` |
    | `pod_identity` | EKS Pod Identity | `credentials_url`, `token_file` |
    | `web_identity` | an OIDC token, such as IRSA | `credentials_url`, `token_file`, `role_arn` |

    zmqim renews the keys of a role before they expire. Of the roles, only `web_identity` uses the
    HTTP proxy. Roles and session tokens were tested only against a mock.
    """
    credentials_url: str = string(V0_6, read=_read_url)
    """The service that issues the keys of a role.

    This is `http://169.254.169.254` on EC2, and `https://sts.REGION.amazonaws.com` for
    `web_identity`. On ECS it is `http://169.254.170.2`, and ECS sets the path in
    `AWS_CONTAINER_CREDENTIALS_RELATIVE_URI`. On EKS, see the `AWS_*` variables of a pod.
    """
    token_file: str = string(V0_6)
    """The absolute path of the token for `pod_identity` or `web_identity`. The platform renews this
    file on each host, so backups leave it out."""
    role_arn: str = string(V0_6)
    """The role for `web_identity`."""

    @property
    def has_role(self) -> bool:
        """True if a service gives out the keys of the bucket, so that the cluster keeps none."""
        return self.credentials in _KEYS_OF_ROLES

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

    def check_rules(self, table: Table) -> None:
        """Check the keys that need other keys, and the place of the files."""
        if self.strict_videos and not self.remove_location:
            table.fault("strict_videos", "needs remove_location = true")
        if "folder" in table and not (self.folder[:1] == "/" and self.folder.isprintable()):
            table.fault(
                "folder",
                f"{self.folder!r} is not an absolute path; without this key the files are in the "
                "data folder",
            )
        if self.shared_folder and "folder" not in table:
            complaint = "needs folder: the path at which each host mounts the share"
            table.fault("shared_folder", complaint)
        _check_bucket(table, self)


def _check_bucket(table: Table, settings: FileSettings) -> None:
    """Check the keys for an S3 bucket: none may be given without `bucket`, the names must be valid,
    and the endpoint and the credentials must be there."""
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
    _check_credentials(table, settings)


def _check_credentials(table: Table, settings: FileSettings) -> None:
    """Check that the table has exactly the keys that its choice of `credentials` needs. A role,
    whose keys come from a service, has its `needed` keys. Any other choice needs one of secret_file
    and secret_env."""
    choice = f'credentials = "{settings.credentials}"'
    needed = _KEYS_OF_ROLES.get(settings.credentials, ())
    for key in (*_ROLE_KEYS, "secret_file", "secret_env") if needed else _ROLE_KEYS:
        if key in needed and not getattr(settings, key):
            table.fault("", f"{choice} needs {key}: see docs/operate/files.md")
        elif key not in needed and key in table:
            table.fault(key, f"has no use with {choice}: remove it, or change credentials")
    if settings.token_file and not settings.token_file.startswith("/"):
        table.fault("token_file", f"{settings.token_file!r} is not an absolute path")
    is_plain = settings.credentials_url.startswith("http:")
    if is_plain and settings.credentials is Credentials.WEB_IDENTITY:
        table.fault("credentials_url", f"must begin with https:// for {choice}")
    if not needed and bool(settings.secret_file) == bool(settings.secret_env):
        table.fault("", "needs exactly one of secret_file, secret_env for the keys of the bucket")
