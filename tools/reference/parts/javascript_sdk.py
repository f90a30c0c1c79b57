"""The reference of the JavaScript SDK, from the declarations in javascript/types/."""

from __future__ import annotations

import json
import re
from typing import Final, NamedTuple

from tools.reference import markdown, typescript
from tools.reference.api_text import Writer
from tools.reference.typescript import Declaration

FOLDER: Final = "docs/reference/javascript-sdk"
_SOURCE: Final = "the doc comments in javascript/src/client/"


class Page(NamedTuple):
    """A page, with the public names of some files in javascript/types/."""

    file: str
    title: str
    entry: str
    sources: str


PAGES: Final = (
    Page(
        "chat.md",
        "Chat, its options and events",
        "zmqim",
        "chat network/api network/connection network/outbox network/logouts session errors "
        "state/people",
    ),
    Page("conversation.md", "Conversations", "zmqim", "conversation state/members"),
    Page(
        "message.md",
        "Messages and files",
        "zmqim",
        "message files/shapes files/addresses network/transfer",
    ),
    Page("groups.md", "Invite links and moderation", "zmqim", "community/admin community/shapes"),
    Page("live-rooms.md", "Live rooms", "zmqim", "live/live_room live/watch"),
    Page("threads.md", "Threads", "zmqim/threads", "threads threads/thread threads/thread_list"),
    Page("react.md", "React hooks", "zmqim/react", "react/index react/snapshots"),
    Page(
        "offline.md",
        "Offline mode",
        "zmqim/offline",
        "offline/copy offline/indexed_db offline/user_store offline/records",
    ),
    Page("notifications.md", "Web Push notifications", "zmqim/notifications", "notifications"),
    Page("phone.md", "React Native and phones", "zmqim/phone", "phone"),
    Page("bots.md", "Bots", "zmqim/bots", "bots"),
    Page("wukong.md", "Adapter for wukongimjssdk", "zmqim/wukong", "wukong"),
)


def files() -> dict[str, str]:
    """Return the index and all pages."""
    shown = public_declarations()
    contents = {page: [one for one in shown if one.file in page.sources.split()] for page in PAGES}
    own = {page: typescript.targets_of(page.file, contents[page]) for page in PAGES}
    # Two entry points can use the same name. A page's own name wins, and then the first page's.
    targets = {name: link for page in reversed(PAGES) for name, link in own[page].items()}
    made = {f"{FOLDER}/README.md": _index(contents)}
    for page, declarations in contents.items():
        writer = Writer(page.file, targets | own[page], "js")
        blocks = [block for one in declarations for block in typescript.blocks_of(writer, one, 2)]
        entry = f"The entry point is `{page.entry}`."
        title = f"JavaScript: {page.title}"
        made[f"{FOLDER}/{page.file}"] = markdown.page(title, _SOURCE, entry, *blocks)
    return made


def public_declarations() -> list[Declaration]:
    """Return the exports of all entry points but the web components, and the types they use."""
    package = typescript.package()
    sources = [file for page in PAGES for file in page.sources.split()]
    candidates = [one for file in sources for one in package.declarations if one.file == file]
    roots = []
    for module in _entry_modules():
        for name in package.exports[module]:
            named = [one for one in candidates if one.name == name]
            assert named, f"Add the file that declares {name} to a page in {__name__}."
            roots.append(min(named, key=lambda one: one.file != module))
    shown = typescript.with_their_types(roots, candidates)
    return sorted(shown, key=lambda one: (one.kind == "type", one not in roots))


def _entry_modules() -> list[str]:
    """Return the entry points of package.json, by the names that TypeDoc gives their files."""
    exports = json.loads((typescript.PACKAGE / "package.json").read_text())["exports"]
    paths = [one["types"] for one in exports.values() if isinstance(one, dict)]
    names = [re.sub(r"^\./dist/|(?<!dist)/index(?=\.)|\.d\.ts$", "", path) for path in paths]
    return [name for name in names if not name.startswith("components")]


def _index(contents: dict[Page, list[Declaration]]) -> str:
    rows = [
        [
            f"[{page.title}]({page.file})",
            markdown.code(page.entry),
            ", ".join(markdown.code(one.name) for one in declarations if one.kind != "type"),
        ]
        for page, declarations in contents.items()
    ]
    return markdown.page(
        "JavaScript SDK reference",
        _SOURCE,
        markdown.prose(
            "The package `zmqim` is the client for browsers, Node.js and React Native. It has "
            "TypeScript types. Start with [`Chat`](chat.md#chat). The package also has the "
            "[web components](../web-components.md).\n\n"
            "Without a bundler, import the modules from a listener that serves `/me/`. For "
            "example, `zmqim` is `/me/client/index.js`, and `zmqim/threads` is "
            "`/me/client/threads.js`."
        ),
        markdown.table(["topic", "entry point", "main names"], rows),
    )
