package io.actd.multijvm.kubernetes;

import io.actd.multijvm.server.ExternalCommand;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Ports;
import io.actd.testkit.TestCa;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** A kube-apiserver process with RBAC, on a free loopback port. There are no controllers and no kubelet. */
public final class KubeApiServer implements AutoCloseable {
    private final int port = Ports.free();
    private final Path directory;
    private final ExternalMember process;

    /**
     * Starts the server and waits until it is ready. Skips the test if kube-apiserver or kubectl is not installed.
     *
     * @param directory an empty directory for its certificates and its log
     * @param storeUrls client URLs of actd or etcd, separated by commas
     * @param flags further flags of kube-apiserver
     */
    public KubeApiServer(Path directory, String storeUrls, String... flags) throws IOException {
        this.directory = directory;
        new TestCa(directory, "ca.crt").issue("server", "kube-apiserver", "127.0.0.1");
        var token = UUID.randomUUID();
        Files.writeString(directory.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
        Files.writeString(directory.resolve("kubeconfig"), """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: ca.crt}}]
                users: [{name: admin, user: {token: "%s"}}]
                """.formatted(port, token));
        var command = new ArrayList<>(Tools.command(
                "kube-apiserver",
                "--etcd-servers=" + storeUrls,
                "--bind-address=127.0.0.1",
                "--secure-port=" + port,
                "--advertise-address=192.0.2.1", // unused, but must not be a loopback address
                "--service-cluster-ip-range=10.96.0.0/16",
                "--tls-cert-file=" + directory.resolve("server.crt"),
                "--tls-private-key-file=" + directory.resolve("server.key"),
                "--token-auth-file=" + directory.resolve("tokens.csv"),
                "--authorization-mode=RBAC",
                "--service-account-issuer=" + url(),
                "--service-account-jwks-uri=" + url() + "/openid/v1/jwks",
                "--service-account-key-file=" + directory.resolve("server.crt"),
                "--service-account-signing-key-file=" + directory.resolve("server.key"),
                "--disable-admission-plugins=StorageObjectInUseProtection")); // only a controller removes its
        // finalizers
        command.addAll(List.of(flags));
        process = new ExternalMember(command, Map.of(), directory.resolve("kube-apiserver.log"));
        try {
            Tools.await(
                    "kube-apiserver is ready",
                    process,
                    () -> Ports.isOpen(port)
                            && run("kubectl", "", "get", "--raw=/readyz").exitCode() == 0);
        } catch (RuntimeException | AssertionError e) {
            process.close();
            throw e;
        }
    }

    /** Returns the URL of the server, which is also the issuer of its tokens. */
    public String url() {
        return "https://127.0.0.1:" + port;
    }

    /** Runs a client such as kubectl or helm as an administrator, with this standard input. */
    public ExternalCommand.Result run(String program, String input, String... arguments) {
        var environment =
                Map.of("KUBECONFIG", directory.resolve("kubeconfig").toString(), "HOME", directory.toString());
        return ExternalCommand.run(Tools.command(program, arguments), environment, input);
    }

    /** Returns the output of a kubectl command, which must succeed. */
    public String kubectl(String... arguments) {
        return Tools.output(run("kubectl", "", arguments));
    }

    /** Creates the objects of a YAML text. */
    public void create(String objects) {
        Tools.output(run("kubectl", objects, "create", "--filename=-"));
    }

    @Override
    public void close() {
        process.close();
    }
}
