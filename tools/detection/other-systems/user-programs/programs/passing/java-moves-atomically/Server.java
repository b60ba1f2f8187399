import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Sets of numbers, with one file for each. */
public class Server {
  static List<String> read(String key) throws IOException {
    Path file = Path.of("set-" + key);
    return Files.exists(file) ? Files.readAllLines(file) : List.of();
  }

  static List<String> add(String key, String value) throws IOException {
    List<String> elements = new ArrayList<>(read(key));
    elements.add(value);
    Path staged = Files.write(Files.createTempFile("set", null), elements);
    sync(staged);
    Files.move(staged, Path.of("set-" + key), StandardCopyOption.ATOMIC_MOVE);
    sync(Path.of("."));
    return elements;
  }

  static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path)) {
      channel.force(true);
    }
  }

  public static void main(String[] args) throws IOException {
    var writer = Executors.newSingleThreadScheduledExecutor();
    var server = HttpServer.create(new InetSocketAddress(args[0], Integer.parseInt(args[1])), 0);
    server.createContext("/", exchange -> {
      String[] parts = exchange.getRequestURI().getPath().split("/");
      int status = 200;
      String body;
      try {
        body = (parts[1].equals("add")
            ? writer.schedule(() -> add(parts[2], parts[3]), 5, TimeUnit.MILLISECONDS).get()
            : read(parts[2])).toString();
      } catch (Exception error) {
        status = 500;
        body = error.toString();
      }
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(body.getBytes());
      exchange.close();
    });
    server.start();
  }
}
