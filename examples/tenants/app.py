"""The backend of a product for businesses. It serves the page, and puts each user's company into
the JWT."""

import os
import time

import jwt
from flask import Flask, abort, request

COMPANIES = ("acme", "globex")

app = Flask(__name__)
app.add_url_rule("/", "page", lambda: app.send_static_file("index.html"))


def signed(uid: str, name: str) -> str:
    now, secret = int(time.time()), os.environ["CHAT_JWT_SECRET"]
    claims = {"sub": uid, "name": name, "iss": "app", "aud": "chat", "iat": now, "exp": now + 3600}
    key = jwt.Key.load(secret, "HS256") if hasattr(jwt, "Key") else secret  # New in PyJWT 2.16.
    return jwt.encode(claims, key, "HS256")


@app.post("/token")
def token() -> str:
    # Your own login comes here. Take the company from your database, and never from the request.
    company, name = request.form["company"], request.form["name"]
    if company not in COMPANIES:
        abort(403)
    return signed(f"{company}:{name.lower()}", name)
