package io.actd.examples;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.typesafe.config.ConfigFactory;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.pekko.ClusterJoin;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.coordination.lease.javadsl.LeaseProvider;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The console reads the keys of the Pekko modules, and {@code ConsoleIT} tests it with a fixture. This test fails if
 * the real plugins and serializers no longer write what the fixture has. {@code -Dactd.rewrite=true} regenerates it.
 */
@ActdTest
@Tag("slow")
class ConsoleFixtureIT {
    private static final Path FIXTURE = Path.of("../../multi-jvm-tests/src/test/resources/pekko-application.json");
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String CONFIG = """
            actd { endpoints = ["%1$s"], prefix = "apps/shop-", join.name = shop, session-timeout = 3m, lease.lease-operation-timeout = 30s }
            pekko {
              loglevel = OFF
              actor.provider = cluster
              remote.artery.canonical { hostname = 127.0.0.1, port = 0 }
              persistence { journal.plugin = actd.journal, snapshot-store.plugin = actd.snapshot }
              actor.serialization-bindings { "%2$s$Json" = jackson-json, "%2$s$Cbor" = jackson-cbor }
            }
            """;

    interface Json {}

    interface Cbor {}

    record ItemAdded(String item, int quantity) implements Cbor {}

    record NoteAdded(String note) implements Json {}

    record Basket(List<String> items, long total) implements Cbor {}

    record Customer(String name) implements Json {}

    /**
     * Persists a list of events atomically, saves a snapshot, or deletes the events up to a number. Replies when that
     * is done.
     */
    static final class Cart extends AbstractPersistentActor {
        private ActorRef client = ActorRef.noSender();

        @Override
        public String persistenceId() {
            return "Cart|42";
        }

        @Override
        public Receive createReceiveRecover() {
            return receiveBuilder().matchAny(event -> {}).build();
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder().matchAny(this::onMessage).build();
        }

        private void onMessage(Object message) {
            if (message instanceof List<?> events) {
                persistAll(events, event -> {});
                defer("done", done -> getSender().tell(done, getSelf()));
            } else if (message instanceof Basket) {
                client = getSender();
                saveSnapshot(message);
            } else if (message instanceof Long to) {
                client = getSender();
                deleteMessages(to);
            } else {
                client.tell(message, getSelf());
            }
        }
    }

    @Test
    void realPlugins_writeWhatTheFixtureHas(ActdCluster cluster) throws Exception {
        var config = ConfigFactory.parseString(
                CONFIG.formatted(cluster.endpoints(), getClass().getName()));
        var system = ActorSystem.create("shop", config.withFallback(ConfigFactory.load()));
        JsonNode written;
        try {
            write(system);
            written = call(cluster, "kv/range", "{\"key\":\"AA==\",\"range_end\":\"AA==\"}")
                    .path("kvs");
        } finally {
            system.terminate();
            await(system.getWhenTerminated());
        }
        for (var kv : written) ((ObjectNode) kv).retain("key", "value", "lease");
        if (Boolean.getBoolean("actd.rewrite")) Files.writeString(FIXTURE, written.toPrettyString() + "\n");

        assertEquals(describe(cluster, JSON.readTree(FIXTURE.toFile())), describe(cluster, written));
    }

    @SuppressWarnings("unchecked")
    private static void write(ActorSystem system) throws Exception {
        await(ClusterJoin.cluster(system));
        assertTrue(await(LeaseProvider.get(system)
                .getLease("shop-singleton-billing", "actd.lease", "shop@127.0.0.1:7355")
                .acquire()));
        var cart = system.actorOf(Props.create(Cart.class, Cart::new));
        for (var message : List.of(
                IntStream.rangeClosed(1, 30)
                        .mapToObj(i -> new ItemAdded("socks", i))
                        .toList(),
                new Basket(List.of("socks"), Long.MAX_VALUE),
                2L,
                List.of(new Tagged(new NoteAdded("<img src=x onerror=alert(1)>"), Set.of("carts"))),
                List.of(new NoteAdded("Please ring twice. ".repeat(2000))),
                List.of("checked out", new byte[] {0, 1, -2}))) {
            await(Patterns.ask(cart, message, TIMEOUT));
        }
        DurableStateUpdateStore<Object> states = DurableStateStoreRegistry.get(system)
                .getDurableStateStoreFor(DurableStateUpdateStore.class, "actd.state");
        for (var id : List.of("Customer|ann", "Customer|bob")) {
            await(states.upsertObject(id, 1, new Customer("Ann"), "customers"));
        }
        await(states.deleteObject("Customer|bob", 2));
    }

    /** One line for each key-value, decoded by the member if it can, and without times, ports and UUIDs. */
    private static List<String> describe(ActdCluster cluster, JsonNode kvs) throws Exception {
        var decoded = call(cluster, "actd/decode", "{\"kvs\":" + kvs + "}").path("values");
        assertEquals(7, decoded.findValues("pekko_objects").size(), decoded.toString());
        var lines = new ArrayList<String>();
        for (int i = 0; i < kvs.size(); i++) {
            var kv = kvs.get(i);
            var value = decoded.get(i).isEmpty()
                    ? text(kv.path("value"))
                    : decoded.get(i).toString();
            if (text(kv.path("key")).contains("journal-tag/")) value = ""; // The console reads only the key.
            lines.add((text(kv.path("key")) + " " + kv.has("lease") + " " + value)
                    .replaceAll(
                            "(?<=\"unix_millis\":\")\\d+|(?<=127\\.0\\.0\\.1:)\\d+|\\w{8}(-\\w{4}){3}-\\w{12}", "*"));
        }
        return lines;
    }

    private static String text(JsonNode base64) {
        return new String(Base64.getDecoder().decode(base64.asText()), ISO_8859_1);
    }

    private static JsonNode call(ActdCluster cluster, String path, String json) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(cluster.endpoints() + "/v3/" + path))
                .version(HttpClient.Version.HTTP_1_1)
                .POST(HttpRequest.BodyPublishers.ofString(json));
        var response = HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response.body());
        return JSON.readTree(response.body());
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
}
