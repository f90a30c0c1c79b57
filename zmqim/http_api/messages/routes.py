"""The routes of the calls in this folder."""

from __future__ import annotations

from typing import Final

from zmqim.http_api.messages.deletion import (
    clear_channel,
    delete_messages,
    erase_user,
    erasure_state,
)
from zmqim.http_api.messages.history import (
    last_message,
    max_message_seq,
    message_sync,
    message_sync_batch,
)
from zmqim.http_api.messages.look_up import message, message_by_client_msg_no, messages
from zmqim.http_api.messages.send import send_message
from zmqim.http_api.messages.send_batch import send_batch
from zmqim.http_api.messages.streams.handlers import append_event, sync_events

MESSAGE_ROUTES: Final = (
    send_message,
    send_batch,
    message_sync,
    message_sync_batch,
    max_message_seq,
    last_message,
    messages,
    message,
    message_by_client_msg_no,
    append_event,
    sync_events,
    delete_messages,
    clear_channel,
    erase_user,
    erasure_state,
)
