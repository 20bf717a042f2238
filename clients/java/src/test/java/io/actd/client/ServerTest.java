package io.actd.client;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs each test against a server of actd and, together with the slow tests, against a server of etcd. */
@ParameterizedClass
@MethodSource("targets")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ServerTest {
    @Parameter
    protected ServerUnderTest target;

    protected ServerUnderTest.Server server;
    /** A client with a direct connection to the server, without a proxy. */
    protected Store store;

    /** JUnit cannot tag an argument, so this reads which tags the build excludes. */
    static List<ServerUnderTest> targets() {
        return System.getProperty("excluded.tags", "").contains("slow")
                ? List.of(ServerUnderTest.ACTD)
                : List.of(ServerUnderTest.values());
    }

    @BeforeParameterizedClassInvocation
    void start(ServerUnderTest target, @TempDir Path dir) throws Exception {
        server = target.start(dir);
        store = Store.connect(Settings.of(server.url()).withTimeout(Duration.ofSeconds(30)));
        store.put("ready", ""); // a busy host needs seconds to load all classes
    }

    @AfterParameterizedClassInvocation
    void stop() throws Exception {
        if (server == null) return;
        store.close();
        server.close();
    }
}
