package io.actd.cli.actdctl;

import io.actd.node.Actd;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.nio.file.Path;

/** Starts members on free ports, for tests that run at the same time. */
public final class TestServer {
    private TestServer() {}

    public static Actd start(Path dataDir) throws Exception {
        return start(dataDir, "http://127.0.0.1:0", peerUrl());
    }

    public static String peerUrl() throws Exception {
        return "http://127.0.0.1:" + Ports.free();
    }

    /** Starts a member in a new or an existing data directory. */
    public static Actd start(Path dataDir, String clientUrl, String peers) throws Exception {
        return Actd.start(MemberFlags.of("default", dataDir, clientUrl, peers));
    }
}
