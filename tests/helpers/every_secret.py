"""A topology with each table, and with each kind of secret except public keys for JWTs."""

EVERY_SECRET = """
cluster = "everything"
api_key_file = "keys/api"
host = [
    { name = "host-1", address = "10.0.0.1" },
    { name = "host-2", address = "10.0.0.2" },
    { name = "host-3", address = "10.0.0.3" },
]
router = [{ name = "router-1", host = "host-1" }]
storage = [{ name = "storage-1", host = "host-3" }]
[data]
[limits]
[retention]
[chat]
[search]
[me]
[public]
words_file = "keys/words"
[datasource]
url = "http://127.0.0.1:9000/uids"
[[gateway]]
name = "gateway-1"
host = "host-1"
listeners = [
    { url = "wss://10.0.0.1:5443", tls_cert = "keys/cert", tls_key = "keys/key" },
    { url = "http://127.0.0.1:5001", wukongim_key_file = "keys/manager" },
    { url = "webhook://127.0.0.1:9000/im", name = "im", secret_file = "keys/im" },
    { url = "webhook://127.0.0.1:9000/", name = "open", signed = false, events = ["user.unread"] },
]
[[gateway]]
name = "gateway-2"
host = "host-2"
listeners = [{ url = "wss://10.0.0.2:5443", tls_cert = "keys/cert", tls_key = "keys/key" }]
[reminders]
[before_send]
url = "webhook://127.0.0.1:9000/check"
fail = "open"
secret_env = "HOOK_SECRET"
[jwt]
algorithms = ["HS256"]
issuer = "app"
audience = "chat"
secret_file = "keys/jwt"
[files]
bucket = "chat"
endpoint = "http://127.0.0.1:8333"
secret_file = "keys/s3"
[backup]
folder = "/backup"
[alerts]
format = "dingtalk"
url_env = "ALERT_URL"
secret_env = "ALERT_SECRET"
heartbeat_env = "HEARTBEAT_URL"
[notifications]
gateways = ["gateway-1"]
proxy_file = "keys/proxy"
webpush = { contact = "mailto:ops@example.com", secret_file = "keys/vapid" }
apns = { team_id = "TEAM012345", key_id = "KEY0123456", apps = ["a"], secret_file = "keys/apns" }
fcm = { secret_file = "keys/fcm" }
webhook = { url = "http://127.0.0.1:9000/push", secret_file = "keys/vendors" }
"""
