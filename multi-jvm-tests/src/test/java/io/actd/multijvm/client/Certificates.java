package io.actd.multijvm.client;

import io.actd.testkit.TestCa;
import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * A CA with certificates for members on 127.0.0.1 and for the users {@code root} and {@code bob}, created once per JVM.
 */
public final class Certificates {
    private static final Path DIRECTORY = issue();

    // Creating a context is expensive, and clients reconnect often.
    static final SslContext GRPC_CONTEXT = build(GrpcSslContexts.forClient());
    private static final SslContext HTTP_CONTEXT =
            build(SslContextBuilder.forClient().sslProvider(SslProvider.JDK));

    private Certificates() {}

    private static Path issue() {
        try {
            var directory = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "certificates");
            var ca = new TestCa(directory, "ca.crt");
            ca.issue("member", "member", "127.0.0.1");
            ca.issue("root", "root");
            ca.issue("bob", "bob");
            ca.revoke("root.crl", 3);
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The flags of a member that requires certificates from clients and peers. */
    public static List<String> memberFlags() {
        return Stream.of("--", "--peer-")
                .flatMap(prefix -> Stream.of(
                        prefix + "cert-file=" + file("member.crt"),
                        prefix + "key-file=" + file("member.key"),
                        prefix + "trusted-ca-file=" + file("ca.crt"),
                        prefix + "client-cert-auth"))
                .toList();
    }

    /** The flags with which a standby trusts its source, and authenticates as {@code root}. */
    public static List<String> standbyFlags() {
        return clientFlags("--standby-", "root");
    }

    /** The flags with which etcdctl or actdctl trusts the members, and authenticates as this user. */
    public static String toolFlags(String user) {
        return String.join(" ", clientFlags("--", user));
    }

    private static List<String> clientFlags(String prefix, String user) {
        return List.of(
                prefix + "cacert=" + file("ca.crt"),
                prefix + "cert=" + file(user + ".crt"),
                prefix + "key=" + file(user + ".key"));
    }

    /** A revocation list that has the certificate of {@code root}. */
    public static File revocationOfRoot() {
        return file("root.crl");
    }

    /** Makes a client trust the members and authenticate as {@code root}. */
    public static SslContextBuilder asRoot(SslContextBuilder builder) {
        return builder.trustManager(file("ca.crt")).keyManager(file("root.crt"), file("root.key"));
    }

    /** As {@link #asRoot}, for the JDK's HTTP client. */
    public static SSLContext httpContext() {
        return ((JdkSslContext) HTTP_CONTEXT).context();
    }

    private static SslContext build(SslContextBuilder builder) {
        try {
            return asRoot(builder).build();
        } catch (SSLException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static File file(String name) {
        return DIRECTORY.resolve(name).toFile();
    }
}
