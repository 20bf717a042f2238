package io.actd.multijvm.kubernetes;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Etcd;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A real kube-apiserver is the OIDC issuer, and etcd's own etcdctl presents the tokens of its service accounts. */
@Tag("slow")
class ServiceAccountTokensIT {
    @RegisterExtension
    final Servers servers = new Servers();

    private ServerProcess member;

    @Test
    void serviceAccount_needsNoPasswordAndOutlivesTheIssuer() throws IOException {
        var files = servers.newDirectory();
        var store = servers.start(ServerUnderTest.ETCD).config().clientUrl();
        String web;
        try (var api = new KubeApiServer(files, store)) {
            api.kubectl("create", "namespace", "shop");
            for (var name : List.of("web", "stranger", "actd")) {
                api.kubectl("-n=shop", "create", "serviceaccount", name);
            }
            var roles = Files.writeString(files.resolve("roles.yaml"), """
                    - role: app
                      claims:
                        sub: system:serviceaccount:shop:web
                        /kubernetes.io/namespace: shop
                    """);
            var ownToken = Files.writeString(files.resolve("token"), "not-yet-valid");
            member = servers.start(
                    ServerUnderTest.ACTD,
                    "--oidc-issuer=" + api.url(),
                    "--oidc-audience=actd",
                    "--oidc-roles-file=" + roles,
                    "--oidc-ca-file=" + files.resolve("ca.crt"),
                    "--oidc-issuer-token-file=" + ownToken,
                    "--oidc-refresh-interval=1s");
            for (var command : List.of(
                    "user add root:pw",
                    "role add app",
                    "role grant-permission app readwrite app/ --prefix",
                    "auth enable")) {
                Tools.output(etcdctl(command));
            }
            member.log().await("status 401", Tools.TIMEOUT);

            Files.writeString(ownToken, api.kubectl("-n=shop", "create", "token", "actd"));
            web = token(api, "web", "--audience=actd");

            Await.until("the token works", () -> etcdctl(web + " put app/a 1").exitCode() == 0);
            assertFails("permission denied", web + " put secret 1");
            assertFails("invalid auth token", token(api, "stranger", "--audience=actd") + " put app/a 2");
            assertFails("invalid auth token", token(api, "web", "--audience=other") + " put app/a 2");
        }
        Tools.output(etcdctl(web + " lock app/lock true"));
        Tools.output(etcdctl("--user=root:pw put secret 1"));
    }

    /** Returns the flag with which etcdctl presents a new token of a service account. */
    private static String token(KubeApiServer api, String account, String audience) {
        return "--auth-jwt-token="
                + api.kubectl("-n=shop", "create", "token", account, audience).strip();
    }

    private ExternalCommand.Result etcdctl(String arguments) {
        var command = new ArrayList<>(List.of(Etcd.binary("etcdctl"), "--endpoints=" + member.endpoint()));
        command.addAll(List.of(arguments.split(" ", -1)));
        return ExternalCommand.run(command, Map.of(), "");
    }

    private void assertFails(String error, String arguments) {
        var result = etcdctl(arguments);
        assertTrue(result.exitCode() != 0 && result.toString().contains(error), result::toString);
    }
}
