import okio.ByteString.Companion.decodeBase64
import org.json.JSONObject
import zmqim.me.models.*

/** `root` is the sequence of the thread's root in a reply, and otherwise 0. */
data class Message(
    val sequence: Long, val id: String, val sender: String, val payload: JSONObject,
    val root: Long, val reactions: List<Reaction>? = null,
)

/** The messages of the open conversation, each once and without a gap. */
class Timeline(private val api: Api, val channel: Channel) {
    val messages = sortedMapOf<Long, Message>()
    var isStale = true
    private var next = 0L // The first missing sequence. 0 asks for the newest page.
    private var cursor = ""

    /** Add a pushed message, unless it is a repeat or comes after a gap. */
    fun take(message: Message) {
        if (message.sequence > next) isStale = true
        if (message.sequence == next && !isStale) messages[next++] = message
    }

    /** Read the feed of changes before the history, so that no change falls between them. */
    fun catchUp() {
        val (id, type) = channel
        do {
            val feed = api.changes.listMessageUpdates(UpdatesRequest(id, type, cursor))
            if (feed.resetRequired) messages.clear().also { next = 0 }
            for (row in feed.updates) messages.computeIfPresent(row.messageSeq.toLong()) { _, old ->
                old.copy(payload = decoded(row.payload), reactions = row.reactions)
            }
            cursor = feed.nextUpdateCursor
        } while (feed.more)
        do {
            val page = api.messages.syncMessages(MessageSyncRequest(id, type, next, pullMode = 1))
            for (row in page.messages) messages[row.messageSeq] = Message(
                row.messageSeq, row.messageIdstr, row.fromUid, decoded(row.payload),
                row.threadSeq ?: 0, row.reactions,
            )
            next = if (messages.isEmpty()) 1 else messages.lastKey() + 1
        } while (page.more == 1 && page.messages.isNotEmpty())
        isStale = false
    }

    private fun decoded(payload: String) =
        runCatching { JSONObject(payload.decodeBase64()?.utf8()) }.getOrDefault(json())
}
