package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.io.ByteSource;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.actd.extensions.api.tool.CommandException;
import io.actd.testkit.Rotation;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class ObjectStoreTest {
    private static final String URL = "s3://backups/a b/c";

    @TempDir
    Path directory;

    private final List<String> log = new CopyOnWriteArrayList<>();

    static List<S3Server.Kind> kinds() {
        var kinds = new ArrayList<>(Rotation.oneOf(List.of(S3Server.Kind.SEAWEEDFS, S3Server.Kind.RCLONE)));
        kinds.add(S3Server.Kind.MINIO);
        return kinds;
    }

    @ParameterizedTest
    @MethodSource("kinds")
    void realServer_storesLargeObjectsAndListsMany(S3Server.Kind kind) throws Exception {
        try (var server = new S3Server(kind, directory);
                var store = ObjectStore.open(URL, log::add)) {
            var content = new byte[2 * ObjectStore.PART_BYTES + 1];
            new Random(1).nextBytes(content);
            var key = "a b/c/large";
            server.client.createMultipartUpload(
                    request -> request.bucket(S3Server.BUCKET).key(key));
            store.upload("large", ByteSource.wrap(content));
            store.download("large", content.length, directory.resolve("copy"));
            assertArrayEquals(content, Files.readAllBytes(directory.resolve("copy")));
            var incomplete = server.client.listMultipartUploads(
                    request -> request.bucket(S3Server.BUCKET).prefix(key));
            assertEquals(List.of(), incomplete.uploads());
            store.delete("large");

            var names = new TreeSet<String>();
            // A page has 1000 names. At the small size, only one server needs a second page.
            int count = kind == S3Server.Kind.MINIO ? 1010 : TestSize.of(10, 1010);
            var uploads = new ArrayList<Callable<Void>>();
            for (int i = count; i > 0; i--) {
                var name = i % 3 + "/" + i;
                names.add(name);
                uploads.add(() -> {
                    store.upload(name, ByteSource.wrap(new byte[1]));
                    return null;
                });
            }
            try (var threads = Executors.newFixedThreadPool(4)) {
                for (var upload : threads.invokeAll(uploads)) upload.get();
            }
            assertEquals(List.copyOf(names), List.copyOf(store.list().keySet()));
        }
    }

    @Test
    void serverNeverResponds_requestTimesOut() throws Exception {
        try (var server = serve(exchange -> {});
                var store = new ObjectStore(URL, Duration.ofMillis(200), log::add)) {
            var error = assertThrows(IOException.class, () -> store.upload("x", ByteSource.wrap(new byte[1])));
            assertTrue(error.getMessage().contains("timeout"), error::getMessage);
        }
    }

    @Test
    void serverError_canBeRetried() throws Exception {
        HttpHandler failing = exchange -> exchange.sendResponseHeaders(502, -1);
        try (var server = serve(failing);
                var store = ObjectStore.open(URL, log::add)) {
            var error = assertThrows(IOException.class, () -> store.read("x"));
            assertTrue(error.getMessage().endsWith("(HTTP 502)"), error::getMessage);
            assertThrows(IOException.class, () -> store.abortUploads("", name -> true));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "<NextContinuationToken>a</NextContinuationToken><NextKeyMarker>a</NextKeyMarker>"})
    void truncatedListingWithoutANewToken_fails(String token) throws Exception {
        var page = ("<Result><IsTruncated>true</IsTruncated>" + token + "</Result>").getBytes(StandardCharsets.UTF_8);
        HttpHandler truncating = exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, page.length);
                exchange.getResponseBody().write(page);
            }
        };
        try (var server = serve(truncating);
                var store = ObjectStore.open(URL, log::add)) {
            var objects = assertThrows(IOException.class, store::list);
            assertTrue(objects.getMessage().contains("its listing is truncated"), objects::getMessage);
            var uploads = assertThrows(IOException.class, () -> store.abortUploads("", name -> true));
            assertTrue(uploads.getMessage().contains("its listing is truncated"), uploads::getMessage);
        }
    }

    @Test
    void serverAltersObjects_backupDoesNotStart() throws Exception {
        var objects =
                new ConcurrentHashMap<>(Map.of("/backups", "<ListBucketResult/>".getBytes(StandardCharsets.UTF_8)));
        HttpHandler appending = exchange -> {
            try (exchange) {
                var path = exchange.getRequestURI().getPath();
                var body = exchange.getRequestBody().readAllBytes();
                exchange.sendResponseHeaders(200, 0);
                if (body.length > 0) objects.put(path, Arrays.copyOf(body, body.length + 1));
                else exchange.getResponseBody().write(objects.getOrDefault(path, body));
            }
        };
        try (var server = serve(appending);
                var spool = new Spool(URL, directory, log::add);
                var lock = spool.directory().lock()) {
            var error = assertThrows(IOException.class, () -> spool.takeOver(1, saved -> false));
            assertTrue(error.getMessage().contains("came back changed"), error::getMessage);
            assertTrue(spool.isNew());
        }
    }

    @Test
    void malformedUrl_isRejected() {
        for (var url : List.of("s3://", "s3:///a", "gs://b/a", "s3://b//a", "s3://b/../a", "s3://host:9000/b")) {
            assertThrows(CommandException.class, () -> Backup.open(url, log::add), url);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"localhost", "localhost:9000", "127.0.0.1:9000", "s3://localhost"})
    void endpointWithoutHttpScheme_isExplained(String endpoint) {
        S3Server.configure(endpoint, S3Server.USER);
        try {
            var error = assertThrows(IOException.class, () -> {
                try (var store = ObjectStore.open(URL, log::add)) {
                    store.list();
                }
            });
            assertTrue(error.getMessage().contains("the endpoint must be a URL such as https://"), error::getMessage);
        } finally {
            S3Server.clearConfiguration();
        }
    }

    private static AutoCloseable serve(HttpHandler handler) throws IOException {
        var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", handler);
        server.start();
        S3Server.configure("http://localhost:" + server.getAddress().getPort(), S3Server.USER);
        return () -> {
            server.stop(0);
            S3Server.clearConfiguration();
        };
    }
}
