package io.actd.extensions.inspection.tool;

import static io.actd.testkit.StoredObjects.deployment;
import static io.actd.testkit.StoredObjects.secret;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.cli.actdctl.ActdctlRunner;
import io.actd.cli.actdctl.TestServer;
import io.actd.extensions.api.tool.GoText;
import io.actd.node.Actd;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kubernetes objects in the output of actdctl. */
class KubernetesOutputTest {
    private static Actd server;
    private static ActdctlRunner tool;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        server = TestServer.start(directory);
        tool = new ActdctlRunner(server.clientUrls().getFirst());
        put("web", deployment(1, "web:1"));
        put("db", secret("hunter1")); // revision 3
        put("web", deployment(1, "web:2"));
        put("db", secret("hunter2"));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static void put(String key, ByteString value) {
        assertEquals(
                0,
                tool.runWith("\nput " + key + " " + GoText.quote(value) + "\n\n\n", "txn")
                        .exitCode());
    }

    private static String run(String command) {
        return tool.run(command.split(" ")).out();
    }

    private static void assertPrints(String command, String regex) {
        var out = run(command);
        assertTrue(Pattern.compile(regex, Pattern.DOTALL).matcher(out).find(), command + ":\n" + out);
    }

    @Test
    void get_decodesOnlyInATerminalOrOnRequest() {
        var raw = "web\n" + deployment(1, "web:2").toStringUtf8() + "\n";
        assertEquals(raw, run("get web"));
        assertPrints("get web --decode", "^web\napiVersion: apps/v1\n.*resourceVersion: \"4\"");
        assertPrints("get web --show-managed-fields", "manager: helm");
        System.setProperty("actd.screen", "true");
        try {
            assertEquals(run("get web --decode"), run("get web"));
            assertEquals(raw, run("get web --decode=false"));
            assertPrints("get web --hex", "x6b.x38.x73");
        } finally {
            System.clearProperty("actd.screen");
        }
    }

    @Test
    void watch_decodesOnRequest() {
        assertPrints("watch web --rev 4 -- false", "^PUT\nweb\nk8s");
        assertPrints("watch web --rev 4 --prev-kv --decode -- false", "image: web:1\n.*image: web:2\n");
    }

    @Test
    void changedObject_isADiffOfItsLines() {
        assertEquals("""
                === "web"
                @@ -10,7 +10,7 @@
                   template:
                     spec:
                       containers:
                -      - image: web:1
                +      - image: web:2
                         livenessProbe:
                           tcpSocket:
                             port: 80
                """, run("diff web --from 3"));
        assertPrints("changes web --from 3", "PUT \"web\"\n@@.*\n\\+ +- image: web:2");
        assertPrints("undo web --to 3 --dry-run", "\n\\+ +- image: web:1");
        assertPrints("history web", "image: web:2\n.*image: web:1\n");
    }

    @Test
    void secret_isHiddenUntilAskedFor() {
        for (var command : List.of(
                "get db --decode", "history db", "changes db", "diff db --from 3", "undo db --to 3 --dry-run")) {
            assertFalse(run(command).matches("(?s).*(hunter|aHVudGVy).*"), command);
            assertPrints(command + " --show-secrets", "password: aHVudGVy");
        }
        assertPrints("diff db --from 3", "\n\\+  password: <hidden \\w+>\n   user:");
    }

    @Test
    void malformedObject_isHexUnlessItIsASecret() {
        put("bad/1", deployment(1, "web").substring(0, 40));
        put("bad/2", secret("hunter").substring(0, 40));
        assertPrints(
                "get bad/ --prefix --decode",
                "^bad/1\n# The object is malformed.\n6b387300\\w+\nbad/2\n# The object is malformed.\n<hidden>\n$");
    }
}
