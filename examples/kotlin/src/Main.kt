import java.io.File
import kotlin.system.exitProcess
import zmqim.me.models.*
import zmqim.me.models.RegisterDeviceRequest.Service

/** Prints each line of the screen that is new or has changed. */
class Terminal : Screen {
    @Volatile var messages = listOf<Message>()
    private var shown = setOf<String>()

    override fun tell(text: String) = println("* $text")

    override fun show(rows: Collection<OverviewRow>, messages: List<Message>) {
        val lines = rows.map { "# ${it.channelId} (${it.title}): ${it.unread} unread" } +
            messages.map(::lineOf)
        (lines - shown).forEach(::println)
        shown = lines.toSet()
        this.messages = messages
    }

    private fun lineOf(message: Message) = with(message) {
        val place = if (root > 0) " under $root" else ""
        val words = payload.optString("content").ifEmpty { "<${payload.optString("url")}>" }
        val emojis = reactions.orEmpty().joinToString("") { " [${it.emoji} ${it.count}]" }
        // Another user's control characters must not reach the terminal.
        "$sequence $sender$place: $words$emojis".filterNot(Char::isISOControl)
    }
}

fun textOf(words: String) = json("type" to 1, "content" to words)

fun main(args: Array<String>) {
    require(args.size == 5) { "give ADDRESS UID TOKEN_FILE CHANNEL_ID CHANNEL_TYPE" }
    val (address, uid, tokenFile, id, type) = args
    val api = Api(address, uid) { File(tokenFile).readText().trim() }
    val deviceId = "terminal" // An app stores a random id at its first start.
    val terminal = Terminal()
    val chat = Chat(api, deviceId, terminal)
    val to = Channel(id, type.toInt())
    chat.open(to)
    chat.wake()
    for (line in generateSequence(::readlnOrNull)) runCatching {
        val (command, first, rest) = line.split(" ", limit = 3) + listOf("", "")
        val sequence by lazy { first.toLong() }
        val chosen by lazy { terminal.messages.first { it.sequence == sequence } }
        when (command) {
            "/picture" -> chat.sendPicture(to, File(first))
            "/save" -> {
                val fileId = chosen.payload.getString("url").substringAfterLast("/")
                terminal.tell("saved ${api.files.downloadFile(fileId).copyTo(File(rest))}")
            }
            "/react" -> chat.react(to, chosen, rest)
            "/reply" -> chat.send(to, textOf(rest).put("thread", sequence))
            "/read" -> chat.markRead(to, sequence)
            "/notify" -> api.notifications.registerDevice(
                RegisterDeviceRequest(Service.valueOf(first), rest, deviceId = deviceId),
            )
            "/sleep" -> chat.sleep()
            "/wake" -> chat.wake()
            else -> chat.send(to, textOf(line))
        }
    }.onFailure { terminal.tell("failed: $it") }
    exitProcess(0)
}
