import com.google.gson.*;
import java.io.*;
import java.lang.reflect.*;
import java.nio.file.Files;
import java.util.*;
import okhttp3.*;

/**
 * Makes calls through the generated Java and Kotlin clients, for check_clients.py.
 *
 * <p>Each line of the input names a client, a method and its arguments. Each line of the output has
 * the server's answer, and what the client has read from that answer.
 */
public class Caller {
  static final OkHttpClient HTTP = new OkHttpClient.Builder().addInterceptor(Caller::note).build();
  static JsonObject order;
  static JsonObject result;

  public static void main(String[] args) throws IOException {
    var lines = new BufferedReader(new InputStreamReader(System.in, "UTF-8"));
    var output = new PrintStream(System.out, true, "UTF-8");
    for (String line; (line = lines.readLine()) != null; ) {
      order = JsonParser.parseString(line).getAsJsonObject();
      result = new JsonObject();
      try {
        result.add("read", call(args[0]));
      } catch (ReflectiveOperationException | RuntimeException error) {
        result.addProperty("error", error + ", " + error.getCause());
      }
      output.println(result);
    }
    System.exit(0);
  }

  static Response note(Interceptor.Chain chain) throws IOException {
    Response response = chain.proceed(chain.request());
    result.addProperty("status", response.code());
    result.addProperty("answer", response.peekBody(1 << 24).string());
    return response;
  }

  static JsonElement call(String address) throws ReflectiveOperationException, IOException {
    Client client = text("package").contains(".java.") ? new JavaClient() : new KotlinClient();
    Object api = client.api(inPackage("apis." + text("api")), address, text("token"));
    Method method =
        Arrays.stream(api.getClass().getMethods())
            .filter(one -> one.getName().equals(text("method")))
            .findFirst()
            .orElseThrow(NoSuchMethodException::new);
    List<Object> values = new ArrayList<>();
    for (Type type : method.getGenericParameterTypes()) {
      JsonElement given = order.getAsJsonArray("arguments").get(values.size());
      if (given.isJsonNull()) values.add(null);
      else if (type == File.class) values.add(new File(given.getAsString()));
      else values.add(client.read(given.toString(), type));
    }
    Object answer = method.invoke(api, values.toArray());
    if (answer instanceof File file) return new JsonPrimitive(Files.size(file.toPath()));
    if (answer == null) return JsonNull.INSTANCE;
    return JsonParser.parseString(client.write(answer, method.getGenericReturnType()));
  }

  static String text(String name) {
    return order.get(name).getAsString();
  }

  static Class<?> inPackage(String name) throws ClassNotFoundException {
    return Class.forName(text("package") + "." + name);
  }

  /** Each generated package has its own copy of these parts, so only reflection reaches all. */
  interface Client {
    Object api(Class<?> type, String address, String token) throws ReflectiveOperationException;

    Object read(String json, Type type) throws ReflectiveOperationException, IOException;

    String write(Object value, Type type) throws ReflectiveOperationException;
  }

  static class JavaClient implements Client {
    public Object api(Class<?> type, String address, String token)
        throws ReflectiveOperationException {
      Class<?> base = inPackage("ApiClient");
      Object client = base.getConstructor(OkHttpClient.class).newInstance(HTTP);
      base.getMethod("setBasePath", String.class).invoke(client, address);
      base.getMethod("setBearerToken", String.class).invoke(client, token);
      return type.getConstructor(base).newInstance(client);
    }

    public Object read(String json, Type type) throws ReflectiveOperationException {
      return gson().fromJson(json, type);
    }

    public String write(Object value, Type type) throws ReflectiveOperationException {
      return gson().toJson(value, type);
    }

    Gson gson() throws ReflectiveOperationException {
      return (Gson) inPackage("JSON").getMethod("getGson").invoke(null);
    }
  }

  static class KotlinClient implements Client {
    public Object api(Class<?> type, String address, String token)
        throws ReflectiveOperationException {
      Object companion = inPackage("infrastructure.ApiClient").getField("Companion").get(null);
      companion.getClass().getMethod("setAccessToken", String.class).invoke(companion, token);
      return type.getConstructor(String.class, Call.Factory.class).newInstance(address, HTTP);
    }

    public Object read(String json, Type type) throws ReflectiveOperationException, IOException {
      return moshi().adapter(type).fromJson(json);
    }

    public String write(Object value, Type type) throws ReflectiveOperationException {
      return moshi().adapter(type).toJson(value);
    }

    com.squareup.moshi.Moshi moshi() throws ReflectiveOperationException {
      Method moshi = inPackage("infrastructure.Serializer").getMethod("getMoshi");
      return (com.squareup.moshi.Moshi) moshi.invoke(null);
    }
  }
}
