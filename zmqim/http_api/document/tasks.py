"""The names of the calls on the page /docs, and further words by which its search finds them.

A call that is missing here is named by the first clause of its description.
"""

from __future__ import annotations

import re
from typing import Final

_MUTE: Final = "mute unmute silence 禁言"
_BLOCK: Final = "block deny mute member group 黑名单"

TASKS: Final = {
    "POST /message/send": "Send a message | publish 发送",
    "POST /message/sendbatch": "Send a message to many users | broadcast",
    "POST /channel/messagesync": "Read the history of a channel | group messages 历史",
    "POST /channel/messagesyncbatch": "Read the history of many channels",
    "GET /channel/max_message_seq": "Get the newest sequence",
    "GET /channel/last_message": "Get the newest message",
    "POST /messages": "Look up several messages",
    "POST /message": "Look up a message",
    "GET /message/byclientmsgno": "Look up a message by client_msg_no",
    "POST /message/event": "Stream into a message | ai bot",
    "POST /message/eventsync": "Read the stream of a message",
    "POST /message/delete": "Delete messages | remove",
    "POST /channel/clear": "Clear the history of a channel | delete messages group",
    "POST /message/update": "Edit a message | change 编辑",
    "POST /message/recall": "Recall a message | revoke unsend withdraw undo 撤回",
    "POST /message/react": "React to a message | reactions emoji like",
    "POST /message/pin": "Pin a message | unpin",
    "POST /channel/pins": "List pinned messages",
    "POST /message/receipts": "See who read a message | seen 已读",
    "POST /channel/messageupdates": "Catch up on changed messages | sync feed",
    "POST /plugins/wk.plugin.search/usersearch": "Search a user's messages | find 搜索",
    "POST /plugins/wk.plugin.search/search": "Search the messages of channels | find 搜索",
    "POST /message/sync": "Fetch waiting commands | offline cmd",
    "POST /message/syncack": "Acknowledge commands",
    "POST /message/cmd/bind": "Subscribe to commands",
    "POST /message/cmd/unbind": "Unsubscribe from commands",
    "POST /conversation/sync": "Sync a user's conversations | list inbox unread count 会话",
    "POST /conversation/syncByChannels": "Look up conversations",
    "POST /conversation/channels": "List a user's channels | groups",
    "POST /conversation/syncMessages": "Catch up on new messages | offline",
    "POST /conversations/clearUnread": "Mark as read",
    "POST /conversations/setUnread": "Mark as unread",
    "POST /conversations/delete": "Hide a conversation | archive",
    "POST /conversation/list": "List conversations in pages | inbox unread count",
    "POST /conversation/retry": "Retry unresolved conversations",
    "POST /conversations/activate": "Add conversations",
    "POST /channel": "Create a group or channel | new room 创建群",
    "POST /channel/info": "Ban or configure a channel or user | group flags unban",
    "POST /channel/delete": "Disband a group | close 解散",
    "POST /channel/subscriber_add": "Add members | group join invite user",
    "POST /channel/subscriber_remove": "Remove members | group leave kick user",
    "POST /channel/subscriber_remove_all": "Remove all members | group",
    "POST /tmpchannel/subscriber_set": "Set up a temporary channel",
    "GET /channel/send_ban": "See whether a channel is muted | group",
    "POST /channel/send_ban": f"Mute a channel | group {_MUTE}",
    "POST /user/token": "Register a user's login token | create password sign up 注册",
    "POST /user/device_quit": "Log a device out | logout kick",
    "POST /user/onlinestatus": "See who is online | presence 在线",
    "POST /user/systemuids_add": "Add system users",
    "POST /user/systemuids_remove": "Remove system users",
    "GET /user/systemuids": "List system users",
    "GET /user/send_ban": "See whether a user is muted",
    "POST /user/send_ban": f"Mute a user | {_MUTE}",
    "POST /user/erase": "Erase a user | delete account gdpr",
    "GET /user/erase": "Check an erasure | gdpr",
    "POST /channel/blacklist_add": f"Block users | {_BLOCK}",
    "POST /channel/blacklist_set": "Replace the blacklist",
    "POST /channel/blacklist_remove": f"Unblock users | unmute {_BLOCK}",
    "POST /channel/blacklist_remove_all": "Empty the blacklist",
    "POST /channel/whitelist_add": "Add users to the whitelist | allow friends",
    "POST /channel/whitelist_set": "Replace the whitelist",
    "POST /channel/whitelist_remove": "Remove users from the whitelist | friends",
    "POST /channel/whitelist_remove_all": "Empty the whitelist",
    "GET /channel/whitelist": "Read the whitelist | friends",
    "GET /cluster/status": "Check the cluster | health problems",
    "GET /cluster/metrics": "Read the load of each process",
    "GET /cluster/channels": "List channels | groups",
    "POST /cluster/connections": "List all connections | online",
    "POST /cluster/message/here": "Trace a message at this gateway",
    "POST /cluster/message": "Trace a message | delivery lost",
    "POST /cluster/user": "Read a user's bans",
    "POST /cluster/channel": "List a channel's members | group subscribers flags",
    "POST /cluster/dead_letters": "List dead letters | webhooks",
    "POST /cluster/dead_letters/replay": "Send a dead letter again | webhooks",
    "GET /route": "Find where a user connects | address websocket",
    "POST /route/batch": "Find where many users connect",
    "GET /health": "Check the health",
    "GET /healthz": "Check that the gateway runs | liveness",
    "GET /readyz": "Check that the gateway is ready | readiness",
    "GET /metrics": "Read Prometheus metrics",
    "GET /connz": "List this gateway's connections",
    "POST /conn/remove": "Close a connection",
    "GET /varz": "Read this gateway's counters",
    "GET /varz/setting": "List the monitoring features",
    "POST /webhook/forget": "Forget a removed webhook",
    "GET /bench/v1/capabilities": "List the capabilities",
    "GET /bench/v1/capacity-target": "Find the addresses for a load test",
    "GET /bench/v1/snapshot": "Read the counters for a load test",
    "POST /bench/v1/channels": "Create many channels",
}
"""By method and path: the name, and after a bar the further words."""


def task_of(method: str, path: str, summary: str) -> tuple[str, str]:
    """Return the name of a call and its further words."""
    call = f"{method} {path}"
    name, _, words = TASKS.get(call, re.split("[,:;] ", summary)[0]).partition(" | ")
    return name, words
