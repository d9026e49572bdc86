import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * A node for the broadcast challenges. A scheduled executor sends each peer its unacknowledged
 * values. With --flood, the node sends each value once, without retries.
 */
public class Broadcast {
    private static final Set<Integer> seen = new TreeSet<>();
    private static final Map<String, Set<Integer>> unacknowledged = new TreeMap<>();
    private static boolean flood;
    private static String me;

    private static void send(String dest, String body) {
        var line = "{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{%s}}".formatted(me, dest, body);
        System.out.println(line);
    }

    private static void gossip(String dest, Set<Integer> values) {
        if (!values.isEmpty()) {
            send(dest, "\"type\":\"gossip\",\"values\":" + values);
        }
    }

    private static synchronized void gossipToAll() {
        unacknowledged.forEach(Broadcast::gossip);
    }

    private static void learn(List<Integer> values) {
        var fresh = new TreeSet<>(values);
        fresh.removeAll(seen);
        seen.addAll(fresh);
        unacknowledged.forEach((peer, missing) -> {
            missing.addAll(fresh);
            if (flood) {
                gossip(peer, fresh);
            }
        });
    }

    /** Returns the value of a field. These messages need no complete JSON parser. */
    private static String field(String line, String name) {
        var field = "\"" + name + "\": ?(?:\"([^\"]*)\"|\\[([^]]*)]|(\\d+))";
        var found = Pattern.compile(field).matcher(line);
        if (!found.find()) {
            return "";
        }
        return found.group(1) != null ? found.group(1)
                : found.group(2) != null ? found.group(2) : found.group(3);
    }

    private static List<String> list(String text) {
        return Arrays.stream(text.split("[\", ]+")).filter(it -> !it.isEmpty()).toList();
    }

    private static synchronized void handle(String line) {
        var src = field(line, "src");
        var type = field(line, "type");
        var values = list(field(line, "values")).stream().map(Integer::valueOf).toList();
        var reply = "";
        switch (type) {
            case "init" -> {
                me = field(line, "node_id");
                for (var node : list(field(line, "node_ids"))) {
                    if (!node.equals(me)) {
                        unacknowledged.put(node, new TreeSet<>());
                    }
                }
                if (!flood) {
                    Executors.newScheduledThreadPool(1).scheduleAtFixedRate(
                            Broadcast::gossipToAll, 200, 200, TimeUnit.MILLISECONDS);
                }
            }
            case "broadcast" -> learn(List.of(Integer.valueOf(field(line, "message"))));
            case "read" -> reply = ",\"messages\":" + seen;
            case "gossip" -> {
                learn(values);
                send(src, "\"type\":\"gossip_ok\",\"values\":" + values);
                return;
            }
            case "gossip_ok" -> {
                unacknowledged.get(src).removeAll(values);
                return;
            }
            default -> { }
        }
        var id = field(line, "msg_id");
        send(src, "\"type\":\"%s_ok\",\"in_reply_to\":%s%s".formatted(type, id, reply));
    }

    public static void main(String[] args) throws Exception {
        flood = List.of(args).contains("--flood");
        var lines = new BufferedReader(new InputStreamReader(System.in));
        for (var line = lines.readLine(); line != null; line = lines.readLine()) {
            handle(line);
        }
        System.exit(0);
    }
}
