"""The backend of a live room. It serves the page, opens the room, and signs JWTs."""

import json
import os
import time
import urllib.request

import jwt
from flask import Flask, request

API = "http://127.0.0.1:5001"
ROOM = {"channel_id": "launch", "channel_type": 9}
HOSTS = ["ada"]

app = Flask(__name__)
app.add_url_rule("/", "page", lambda: app.send_static_file("index.html"))


def call(path: str, body: dict[str, object]) -> None:
    headers = {"Authorization": f"Bearer {os.environ['CHAT_API_KEY']}"}
    asked = urllib.request.Request(API + path, json.dumps(body).encode(), headers)
    urllib.request.urlopen(asked, timeout=30).close()


@app.cli.command("open")
def open_room() -> None:
    """Open the room, also for guests without a token."""
    call("/channel", ROOM | {"open": 1, "watch_without_token": 1, "subscribers": HOSTS})
    call("/group/update", ROOM | {"name": "Launch day"})


@app.post("/token")
def token() -> str:
    name, now = request.form["name"], int(time.time())  # Your own login comes here.
    user = {"sub": name.lower(), "name": name}
    claims = {"iss": "live", "aud": "chat", "iat": now, "exp": now + 3600}
    secret = os.environ["CHAT_JWT_SECRET"]
    key = jwt.Key.load(secret, "HS256") if hasattr(jwt, "Key") else secret  # New in PyJWT 2.16.
    return jwt.encode(user | claims, key, "HS256")
