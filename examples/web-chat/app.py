"""The backend of a web chat. It serves the page, signs JWTs, and mails unread messages."""

import hmac
import os
import smtplib
import time
from email.headerregistry import Address
from email.message import EmailMessage

import jwt
from flask import Flask, abort, request

app = Flask(__name__)
app.add_url_rule("/", "page", lambda: app.send_static_file("index.html"))


@app.post("/token")
def token() -> str:
    name, now = request.form["name"], int(time.time())  # Your own login comes here.
    user = {"sub": name.lower(), "name": name}
    claims = {"iss": "web-chat", "aud": "chat", "iat": now, "exp": now + 3600}
    secret = os.environ["CHAT_JWT_SECRET"]
    key = jwt.Key.load(secret, "HS256") if hasattr(jwt, "Key") else secret  # New in PyJWT 2.16.
    return jwt.encode(user | claims, key, "HS256")


@app.post("/unread")
def remind() -> str:
    timestamp, signature = (request.headers[f"X-Zmqim-{one}"] for one in ("Timestamp", "Signature"))
    signed = f"{timestamp}.".encode() + request.get_data()
    wanted = hmac.new(os.environ["CHAT_JWT_SECRET"].encode(), signed, "sha256").hexdigest()
    if not hmac.compare_digest(wanted.encode(), signature.encode()):
        abort(403)
    if abs(time.time() - int(timestamp)) > 300:
        abort(403)
    event, mail = request.get_json(), EmailMessage()
    mail["From"], mail["Subject"] = "chat@example.com", "You have unread messages"
    mail["To"] = Address(username=event["uid"], domain="example.com")  # Your own users come here.
    mail["Message-ID"] = f"<{event['reminder_id']}@example.com>"  # A retry has the same id.
    messages = (message for one in event["conversations"] for message in one["messages"])
    mail.set_content("\n".join(f"{one['from_name']}: {one['text']}" for one in messages))
    if "CHAT_SMTP" not in os.environ:
        app.logger.warning("CHAT_SMTP names no server for this mail:\n%s", mail)
        return ""
    with smtplib.SMTP(os.environ["CHAT_SMTP"], timeout=4) as server:
        server.send_message(mail)
    return ""
