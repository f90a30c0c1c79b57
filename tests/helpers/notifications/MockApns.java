import com.eatthepath.pushy.apns.auth.ApnsVerificationKey;
import com.eatthepath.pushy.apns.server.*;

// Runs Pushy's mock of APNs until its input ends. It prints its port, and then each request that it
// accepts. A notification with a title such as "!SHUTDOWN" gets that rejection.
//
// Arguments: the TLS certificate, its key, and the public key of the team.

final String APP = "com.example.chat";
final String ALIVE = "a".repeat(64);
final String DEAD = "d".repeat(64);

void main(String[] files) throws Exception {
    var key = ApnsVerificationKey.loadFromPkcs8File(new File(files[2]), "TEAM456789", "KEY3456789");
    var checks = new ValidatingPushNotificationHandlerFactory(
        Map.of(APP, Set.of(ALIVE, DEAD)),
        Map.of(DEAD, Instant.ofEpochSecond(1_700_000_000)),
        Map.of(key.getKeyId(), key),
        Map.of(key, Set.of(APP)));
    MockApnsServer server = new MockApnsServerBuilder()
        .setServerCredentials(new File(files[0]), new File(files[1]), null)
        .setUseAlpn(true)
        .setMaxConcurrentStreams(32)
        .setHandlerFactory(session -> around(checks.buildHandler(session)))
        .build();
    IO.println(server.start(0).get());
    System.in.read();
    System.exit(0);
}

PushNotificationHandler around(PushNotificationHandler checks) {
    return (headers, payload) -> {
        String body = payload.toString(StandardCharsets.UTF_8);
        for (RejectionReason reason : RejectionReason.values()) {
            if (body.contains("\"!" + reason.name() + "\"")) {
                throw new RejectedNotificationException(reason);
            }
        }
        headers.set("authorization", withDerSignature(headers.get("authorization").toString()));
        checks.handlePushNotification(headers, payload);
        String line = headers.get("apns-collapse-id") + " " + body + "\n";
        System.out.writeBytes(line.getBytes(StandardCharsets.UTF_8));
    };
}

/** A JWT has two plain numbers as its signature (RFC 7518), but the mock reads only DER. */
String withDerSignature(String jwt) {
    int start = jwt.lastIndexOf('.') + 1;
    byte[] plain = Base64.getUrlDecoder().decode(jwt.substring(start));
    var numbers = new ByteArrayOutputStream();
    numbers.writeBytes(tagged(0x02, new BigInteger(1, plain, 0, 32).toByteArray()));
    numbers.writeBytes(tagged(0x02, new BigInteger(1, plain, 32, 32).toByteArray()));
    byte[] der = tagged(0x30, numbers.toByteArray());
    return jwt.substring(0, start) + Base64.getUrlEncoder().withoutPadding().encodeToString(der);
}

byte[] tagged(int tag, byte[] content) {
    var out = new ByteArrayOutputStream();
    out.write(tag);
    out.write(content.length);
    out.writeBytes(content);
    return out.toByteArray();
}
