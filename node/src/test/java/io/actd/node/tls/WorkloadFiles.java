package io.actd.node.tls;

import io.actd.grpc.client.TlsOptions;
import io.actd.testkit.MemberFlags;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** A directory with {@code bundle.crt}, the SVID {@code peer} and the SVID {@code server}, which also has a host. */
record WorkloadFiles(Path dir) {
    static final String MEMBER = "spiffe://example.org/actd";
    static final String ADMIN = "spiffe://example.org/client/admin";
    static final String APP = "spiffe://example.org/client/app";

    /** Returns the flags of a member that knows its clients and peers by their URIs. */
    Map<String, String> flags(String name, String clientUrl, String peerUrl, String cluster) {
        var flags = new HashMap<>(MemberFlags.of(name, dir.resolve(name), clientUrl, peerUrl, cluster));
        flags.put("cert-file", path("server.crt"));
        flags.put("key-file", path("server.key"));
        flags.put("trusted-ca-file", path("bundle.crt"));
        flags.put("client-cert-auth", "true");
        flags.put("client-cert-user", "uri");
        flags.put("client-cert-allowed-uri", "spiffe://example.org/client/*");
        flags.put("peer-cert-file", path("peer.crt"));
        flags.put("peer-key-file", path("peer.key"));
        flags.put("peer-trusted-ca-file", path("bundle.crt"));
        flags.put("peer-cert-allowed-uri", MEMBER);
        return flags;
    }

    /** Returns the files of the client with that SVID. */
    TlsOptions client(String name) {
        return new TlsOptions(dir.resolve("bundle.crt"), dir.resolve(name + ".crt"), dir.resolve(name + ".key"), false);
    }

    private String path(String file) {
        return dir.resolve(file).toString();
    }
}
