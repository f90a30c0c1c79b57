"""The backend of a web chat. docs/start/web-chat.md leads through it.

It knows who is logged in, and only it has the API key. The page gets a token for its own user.
With this token the page reads history and conversations directly from zmqim.
"""

from __future__ import annotations

import hmac
import os
import time
from pathlib import Path
from typing import Any

from flask import Flask, abort, request, send_from_directory, session

from zmqim.client import WEB, BlockingBackend
from zmqim.errors import ZmqimError

HERE = Path(__file__).parent
API = os.environ.get("ZMQIM_API", "http://127.0.0.1:5001")
PAGE_API = os.environ.get("ZMQIM_PAGE_API", "http://127.0.0.1:5002")  # Serves only /me/.
API_KEY = os.environ["ZMQIM_API_KEY"].strip()
LOBBY = "lobby"

im = BlockingBackend(API, API_KEY)
app = Flask(__name__)


def secret_for(purpose: str) -> str:
    """Return a secret that stays the same, so that this example needs no database."""
    return hmac.digest(API_KEY.encode(), purpose.encode(), "sha256").hex()


app.secret_key = secret_for("cookies")
app.config["SESSION_COOKIE_SAMESITE"] = "Lax"


@app.errorhandler(ZmqimError)
def problem(error: ZmqimError) -> Any:
    """Tell the page why a call failed, for example a wrong API key. A real app only logs this."""
    return {"problem": str(error)}, 502


@app.get("/")
def page() -> Any:
    return send_from_directory(HERE, "index.html")


@app.get("/chat.js")
def script() -> Any:
    return send_from_directory(HERE, "chat.js")


@app.get("/sdk.js")
def sdk() -> Any:
    return send_from_directory(HERE / "node_modules/wukongimjssdk/lib", "wukongimjssdk.umd.js")


@app.post("/login")
def login() -> Any:
    # Your own login comes here. This one believes every name.
    uid = str(request.get_json()["name"]).strip().lower()
    if not uid.isalnum() or len(uid) > 32:
        abort(400, "A name has up to 32 letters and digits.")
    im.create_group(LOBBY, [uid])
    session["uid"] = uid
    return {}


@app.post("/logout")
def logout() -> Any:
    if "uid" in session:
        im.log_out(session.pop("uid"), device_flag=WEB)
    return {}


@app.get("/session")
def connection() -> Any:
    """Return what the SDK needs to connect, if somebody is logged in. Every tab of a user gets the
    same token."""
    if "uid" not in session:
        return {}
    uid = session["uid"]
    token = secret_for(f"token of {uid}")
    im.set_token(uid, token, device_flag=WEB)
    return {"uid": uid, "token": token, "address": im.websocket_address(uid), "api": PAGE_API}


@app.post("/im")
def webhook() -> Any:
    """Take an event of zmqim: somebody got a message and has no phone that is online."""
    body, stamp = request.get_data(), request.headers.get("X-Zmqim-Timestamp", "0")
    secret = (HERE / "webhook.secret").read_bytes().strip()
    wanted = hmac.digest(secret, stamp.encode() + b"." + body, "sha256").hex()
    is_signed = hmac.compare_digest(wanted, request.headers.get("X-Zmqim-Signature", ""))
    if not is_signed or abs(time.time() - int(stamp)) > 300:
        abort(403)
    if request.args["event"] != "msg.offline":
        return {}
    event = request.get_json()
    for uid in set(event["to_uids"]) - im.online(event["to_uids"]):
        app.logger.warning("%s is away: mail about a message of %s", uid, event["from_uid"])
    return {}
