import java.io.*
import java.util.concurrent.*
import zmqim.me.infrastructure.*

private const val WAITING_MAX = 1_000
private const val PAUSE_SECONDS_MAX = 60L

/** Makes calls in their order, and retries each one until the server has taken or refused it. */
class Retries(private val screen: Screen) {
    private val thread =
        ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, ArrayBlockingQueue(WAITING_MAX))

    /** A repeat of `call` must be harmless, because the server's answer may have been lost. */
    fun add(call: () -> Unit) {
        require(thread.queue.remainingCapacity() > 0) { "$WAITING_MAX calls wait already" }
        thread.execute { finish(call) }
    }

    private fun finish(call: () -> Unit) {
        var failures = 0
        while (true) {
            val error = runCatching(call).exceptionOrNull() ?: return
            val seconds = secondsToWait(error)
            // A limit of [public] can last a day. The user should hear of that now.
            if (seconds == null || seconds > PAUSE_SECONDS_MAX) return screen.tell("failed: $error")
            if (++failures == 1) screen.tell("retrying: $error")
            Thread.sleep(seconds * 1_000 + (250L..1_000L * minOf(failures, 10)).random())
        }
    }
}

/** Return the least pause before a retry, or null if a retry cannot help. */
private fun secondsToWait(error: Throwable): Long? = when (error) {
    is FileNotFoundException -> null
    is IOException -> 0
    is ClientException -> if (error.statusCode == 429) retryAfter(error.response) else null
    is ServerException -> if (error.statusCode in 502..504) retryAfter(error.response) else null
    else -> null
}

private fun retryAfter(response: Response?): Long {
    val headers = (response as? ApiResponse<*>)?.headers.orEmpty()
    return headers["retry-after"]?.firstOrNull()?.toLongOrNull() ?: 0
}
