import java.util.concurrent.Future
import okhttp3.*
import org.json.JSONObject
import zmqim.me.infrastructure.ClientException

private const val PING_MS = 25_000L
private const val WRONG_TOKEN = 2

fun json(vararg fields: Pair<String, Any?>) = JSONObject(mapOf(*fields))

/** A tracked JSON-RPC session that reconnects and resumes. Use it only on the chat's thread. */
class Connection(private val chat: Chat, private val api: Api, private val deviceId: String) {
    private val http = OkHttpClient()
    private var link: Link? = null
    private var lastTracked: Link? = null
    private var timer: Future<*>? = null // The next ping, or the next attempt.
    private var failures = 0
    val isOnline get() = link != null && link == lastTracked

    fun connect() {
        close("connecting")
        try {
            val token = api.freshToken()
            val login = api.logIn(token)
            val address = if (api.address.startsWith("https:")) login.wssAddr else login.wsAddr
            link = Link(address.orEmpty(), token)
            timer = chat.later(PING_MS) { link?.ping() }
        } catch (error: Exception) {
            val isRefused = error is ClientException && error.statusCode in listOf(401, 403)
            if (isRefused) close("ended: $error") else reconnect("$error")
        }
    }

    fun close(state: String) {
        timer?.cancel(false)
        link?.socket?.cancel()
        link = null
        chat.screen.tell(state)
    }

    /** Send a request, or a notification if `id` is null. */
    fun send(id: String?, method: String, params: JSONObject) {
        link?.socket?.send(json("id" to id, "method" to method, "params" to params).toString())
    }

    private fun reconnect(cause: String) {
        close("lost: $cause")
        // The pause is random, so that not all apps return at once after an outage.
        timer = chat.later((250L..1_000L * minOf(++failures, 10)).random(), ::connect)
    }

    /** One socket. Its `cursor` and its count of events let the next socket resume. */
    private inner class Link(address: String, val token: String) : WebSocketListener() {
        var cursor: String? = null
        var heard = 0
        var isSilent = true
        val socket = http.newWebSocket(Request.Builder().url(address).build(), this)

        override fun onOpen(webSocket: WebSocket, response: Response) = ifCurrent {
            val login = json("uid" to api.uid, "token" to token, "deviceFlag" to DEVICE_FLAG)
            send("connect", "connect", login.put("deviceId", deviceId))
        }

        override fun onMessage(webSocket: WebSocket, text: String) =
            ifCurrent { take(JSONObject(text)) }

        override fun onClosing(webSocket: WebSocket, code: Int, reason: String) =
            ifCurrent { reconnect("close code $code") }

        override fun onFailure(webSocket: WebSocket, t: Throwable, response: Response?) =
            ifCurrent { reconnect("$t") }

        fun ifCurrent(work: () -> Unit) = chat.soon { if (link == this) work() }

        fun ping() {
            if (isSilent) return reconnect("the server is silent")
            isSilent = true
            send("ping", "ping", json())
            timer = chat.later(PING_MS, ::ping)
        }

        fun take(frame: JSONObject) {
            isSilent = false
            val params = frame.optJSONObject("params") ?: json()
            val error = frame.optJSONObject("error")
            when (val name = frame.optString("method").ifEmpty { frame.optString("id") }) {
                "connect" -> if (error == null) track() else takeRefusal(error.getInt("code"))
                "disconnect" -> takeRefusal(params.getInt("reasonCode"))
                "event" -> takeEvent(params.getString("type"), JSONObject(params.getString("data")))
                "recv" -> {
                    chat.takePush(params)
                    val names = listOf("header", "messageId", "messageSeq")
                    send(null, "recvack", JSONObject(names.associateWith(params::get)))
                }
                else -> chat.takeAnswer(name, frame)
            }
        }

        fun track() {
            val wishes = json("enabled" to true, "receipts" to true, "track" to true)
            lastTracked?.cursor?.let { wishes.put("cursor", it).put("heard", lastTracked?.heard) }
            send(null, "event", json("type" to "message_updates.enable", "data" to wishes))
        }

        fun takeEvent(type: String, data: JSONObject) {
            heard += 1
            if (type != "message_updates.ready") return chat.takeEvent(type, data)
            cursor = data.optString("cursor").ifEmpty { null }
            val isResumed = cursor != null && lastTracked?.cursor != null
            lastTracked = this
            failures = 0
            chat.takeOnline(isResumed)
        }

        /** A wrong token may only have expired. Each other reason, such as a logout, is final. */
        fun takeRefusal(reason: Int) =
            if (reason == WRONG_TOKEN) reconnect("old token") else close("ended: reason $reason")
    }
}
