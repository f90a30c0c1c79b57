import okhttp3.OkHttpClient
import zmqim.me.apis.*
import zmqim.me.infrastructure.ApiClient
import zmqim.me.models.*

const val DEVICE_FLAG = 0 // An app.

/** The calls under /me/, which all block. `freshToken` asks the app's backend for a token. */
class Api(val address: String, val uid: String, val freshToken: () -> String) {
    // After status 401, log in again and repeat the call once.
    private val http = OkHttpClient.Builder().authenticator { _, refused ->
        if (refused.priorResponse != null) return@authenticator null
        val accessToken = logIn(freshToken()).accessToken
        refused.request.newBuilder().header("Authorization", "Bearer $accessToken").build()
    }.build()

    val conversations = ConversationsApi(address, http)
    val messages = MessagesApi(address, http)
    val changes = ChangesApi(address, http)
    val files = FilesApi(address, http)
    val notifications = NotificationsApi(address, http)

    fun logIn(token: String): LoginAnswer {
        val login = MeApi(address).login(LoginRequest(uid, token, DEVICE_FLAG))
        ApiClient.accessToken = login.accessToken
        return login
    }
}
