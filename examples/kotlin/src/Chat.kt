import java.io.File
import java.util.UUID
import java.util.concurrent.*
import org.json.*
import zmqim.me.infrastructure.ClientException
import zmqim.me.models.*

private const val BUSY = 22

/** The chat calls these functions on its own threads. */
interface Screen {
    fun tell(text: String)
    fun show(rows: Collection<OverviewRow>, messages: List<Message>)
}

/** A user's list, one open conversation, and the unsent messages. One thread owns them all. */
class Chat(private val api: Api, deviceId: String, val screen: Screen) {
    private val thread = Executors.newSingleThreadScheduledExecutor()
    private val connection = Connection(this, api, deviceId)
    private val list = Conversations(api)
    private var timeline: Timeline? = null
    private val outbox = linkedMapOf<String, JSONObject>()
    private val changes = Retries(screen)
    private val uploads = Retries(screen) // A large file must not delay a mark.
    private var isReadPlanned = false

    fun wake() = soon(connection::connect)
    fun sleep() = soon { connection.close("asleep") }
    fun open(channel: Channel) = soon { timeline = Timeline(api, channel).also { readSoon() } }

    /** Send a message. Each retry has the same `number`, so the server stores the message once. */
    fun send(to: Channel, payload: JSONObject, number: String = "${UUID.randomUUID()}") = soon {
        require("$payload".length <= 65_536) { "not sent: a payload has at most 64 KB" }
        require(outbox.size < 1_000) { "not sent: 1,000 messages wait already" }
        outbox[number] = json(
            "channelId" to to.id, "channelType" to to.type, "clientMsgNo" to number,
            "payload" to payload, "header" to json("redDot" to true),
        )
        if (outbox.size == 1) sendNext()
    }

    /** Upload a picture and send it under the same number. */
    fun sendPicture(to: Channel, file: File, number: String = "${UUID.randomUUID()}") = uploads.add {
        val stored = api.files.uploadFile(to.id, to.type, number, file)
        val payload = json("type" to 2, "width" to stored.width, "height" to stored.height)
        send(to, payload.put("url", stored.url), number)
    }

    fun markRead(channel: Channel, sequence: Long) = changes.add {
        api.conversations.clearUnread(ClearUnreadRequest(channel.id, channel.type, sequence))
    }

    fun react(channel: Channel, message: Message, emoji: String) = changes.add {
        api.changes.reactToMessage(ReactRequest(emoji, channel.id, channel.type, message.id))
    }

    fun soon(work: () -> Unit) = thread.execute { attempt(work) }

    fun later(ms: Long, work: () -> Unit): Future<*> =
        thread.schedule({ attempt(work) }, ms, TimeUnit.MILLISECONDS)

    fun takeOnline(isResumed: Boolean) {
        screen.tell(if (isResumed) "online, resumed" else "online")
        if (isResumed) readSoon() else markStale(null)
        sendNext()
    }

    fun takeAnswer(number: String, answer: JSONObject) {
        val sent = outbox[number] ?: return
        val error = answer.optJSONObject("error")
        // A limit of [public] has this reason too, but with `data`. Such a limit can last a day.
        if (error?.getInt("code") == BUSY && !error.has("data")) later(1_000, ::sendNext)
        else {
            outbox.remove(number)
            if (error != null) screen.tell("not sent: ${error.getString("message")}")
            markStale(Channel(sent.getString("channelId"), sent.getInt("channelType")))
            sendNext()
        }
    }

    fun takePush(push: JSONObject) {
        val header = push.getJSONObject("header")
        if (header.getBoolean("noPersist") || header.getBoolean("syncOnce")) return
        val id = push.getString("channelId").ifEmpty { "____system" }
        val channel = Channel(id, push.getInt("channelType"))
        val message = Message(
            push.getLong("messageSeq"), push.getString("messageId"), push.getString("fromUid"),
            push.optJSONObject("payload") ?: json(), push.optLong("threadSeq"),
        )
        if (timeline?.channel == channel) timeline?.take(message)
        markStale(channel, isOnlyRow = true)
        show()
    }

    fun takeEvent(type: String, data: JSONObject) {
        if (data.has("channel_id")) markStale(channelIn(data), isOnlyRow = type == "message_read")
        if (type == "user.updated") markStale(null) // A block changes the unread counts.
        if (type != "message_updates.stale") return
        if (data.optBoolean("all")) markStale(null)
        for (row in data.list("rows")) markStale(channelIn(row as JSONObject), isOnlyRow = true)
        for (channel in data.list("channels")) markStale(channelIn(channel as JSONObject))
        val renamed = data.list("uids").map { Channel("$it", 1) }
        for (chat in renamed intersect list.rows.keys) markStale(chat, isOnlyRow = true)
    }

    private fun sendNext() {
        val (number, params) = outbox.entries.firstOrNull() ?: return
        if (connection.isOnline) connection.send(number, "send", params)
    }

    /** Note that a conversation has changed. Null stands for all conversations. */
    private fun markStale(channel: Channel?, isOnlyRow: Boolean = false) {
        list.stale = channel?.let { list.stale?.plus(it) }
        val isOpen = channel == null || channel == timeline?.channel
        if (isOpen && !isOnlyRow) timeline?.isStale = true
        readSoon()
    }

    /** Read all that is stale. The pause lets a burst of events share one read. */
    private fun readSoon(pauseMs: Long = 300) {
        if (isReadPlanned) return
        isReadPlanned = true
        later(pauseMs) {
            isReadPlanned = false
            if (connection.isOnline) read()
        }
    }

    private fun read() {
        if (list.isStale) attempt(list::catchUp)
        val error = timeline?.takeIf { it.isStale }?.let { attempt(it::catchUp) }
        // A retry cannot help if the user may not read the conversation.
        if (error is ClientException && error.statusCode in 403..404) timeline?.isStale = false
        if (list.isStale || timeline?.isStale == true) readSoon(2_000)
        show()
    }

    private fun show() = screen.show(list.rows.values, timeline?.messages.orEmpty().values.toList())

    private fun attempt(work: () -> Unit) =
        runCatching(work).exceptionOrNull()?.also { screen.tell("failed: $it") }
}

private fun channelIn(data: JSONObject) =
    Channel(data.getString("channel_id"), data.getInt("channel_type"))

private fun JSONObject.list(name: String) =
    (optJSONArray(name) ?: JSONArray()).let { array -> List(array.length(), array::get) }
