import zmqim.me.models.*

/** `type` is 1 for a chat with the person `id`, and 2 for a group. */
data class Channel(val id: String, val type: Int)

/** The user's list of conversations. */
class Conversations(private val api: Api) {
    var rows = mapOf<Channel, OverviewRow>()
    var stale: Set<Channel>? = null // The rows to read. Null stands for the whole list.
    val isStale get() = stale?.isEmpty() != true

    fun catchUp() {
        val wanted = stale?.takeIf { it.size <= 200 }
        stale = null // One channel without a right fails the call, so a retry reads the whole list.
        val found = mutableMapOf<Channel, OverviewRow>()
        val unresolved = mutableSetOf<Channel>()
        var request = OverviewRequest(channels = wanted?.map { ChannelKey(it.id, it.type) })
        do {
            val page = api.conversations.getOverview(request)
            page.conversations.associateByTo(found) { Channel(it.channelId, it.channelType) }
            page.unresolved.mapTo(unresolved) { Channel(it.channelId, it.channelType!!) }
            request = request.copy(cursor = page.nextCursor)
        } while (page.nextCursor != "")
        val gone = (wanted ?: rows.keys) - unresolved - found.keys
        rows = rows - gone + found
        stale = unresolved
    }
}
