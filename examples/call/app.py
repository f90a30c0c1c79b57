"""The backend of calls. It serves the page, and signs logins for zmqim and for coturn."""

import base64
import hmac
import os
import time

import jwt
from flask import Flask, request

app = Flask(__name__)
app.add_url_rule("/", "page", lambda: app.send_static_file("index.html"))
app.add_url_rule("/unread", "unread", lambda: "", methods=["POST"])  # Calls need no reminders.


@app.post("/login")
def login() -> dict[str, object]:
    name, now = request.form["name"], int(time.time())  # Your own login comes here.
    user = {"sub": name.lower(), "name": name}
    claims = {"iss": "web-chat", "aud": "chat", "iat": now, "exp": now + 3600}
    secret = os.environ["CHAT_JWT_SECRET"]
    key = jwt.Key.load(secret, "HS256") if hasattr(jwt, "Key") else secret  # New in PyJWT 2.16.
    token = jwt.encode(user | claims, key, "HS256")
    servers = [turn_server(user["sub"], now + 3600)] if "TURN_URL" in os.environ else []
    policy = os.environ.get("ICE_POLICY", "all")
    return {"token": token, "rtc": {"iceServers": servers, "iceTransportPolicy": policy}}


def turn_server(uid: str, expiry: int) -> dict[str, str]:
    username = f"{expiry}:{uid}"
    signature = hmac.digest(os.environ["TURN_SECRET"].encode(), username.encode(), "sha1")
    credential = base64.b64encode(signature).decode()
    return {"urls": os.environ["TURN_URL"], "username": username, "credential": credential}
