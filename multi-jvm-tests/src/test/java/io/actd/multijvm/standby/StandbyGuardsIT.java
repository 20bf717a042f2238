package io.actd.multijvm.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Certificates;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import io.actd.testkit.Ports;
import io.actd.testkit.TcpProxy;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A standby serves nobody whom its source refuses, and takes over only from a source that it knows to be unused. */
@Tag("slow")
class StandbyGuardsIT extends StandbyTestBase {
    @Test
    void onlyCertificatesProtectTheSource_standbyNeedsThemToo() {
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        etcd.put("a", "secret");
        var open = servers.configureCluster(ServerUnderTest.ACTD, 1, standbyFlags())
                .getFirst();
        var actd = Members.start(servers, List.of(open)).member(0);
        awaitFailure("user name is empty", etcdctl(actd, "get a"));

        succeeds(etcdctl(etcd, "auth disable"));
        awaitFailure("--client-cert-auth", etcdctl(actd, "get a --consistency=s"));
        fails("standby-exposed", actdctl(actd, "doctor"));
        fails("--client-cert-auth", () -> change(actd, Action.PROMOTE));
        actd.terminate();

        assertStartFails(
                "only client certificates protect the source",
                servers.configureCluster(ServerUnderTest.ACTD, 1, standbyFlags())
                        .getFirst());
        var safe = startStandby(1, "--standby-forward-writes");
        safe.put("b", "1");
        assertEquals("secret", safe.get("a"));

        // A call of the certificate's user is not one of a stranger once the source has users.
        succeeds(etcdctl(etcd, "auth enable"));
        safe.put("b", "2");
    }

    @Test
    void sourceRejectsTheCertificate_standbyServesNothingAndDoesNotTakeOver() {
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        etcd.put("a", "1");
        var actd = startStandby(1, "--standby-forward-writes");
        var usual = etcd.config();
        // etcd closes the connection of a revoked certificate, and sends an alert for one that it does not allow.
        for (var flag : List.of(
                "--client-crl-file=" + Certificates.revocationOfRoot(), "--client-cert-allowed-hostname=other")) {
            restartSource(usual.with(flag));
            awaitStatus(
                    "the rejection",
                    status -> status.getSourceFailure() == SourceFailure.REJECTED
                            && status.getState().getUsersOutdated());
            fails("rejects its credentials", etcdctl(actd, "get a --consistency=s"));
            fails("the source works", () -> promoteByForce(actd));
            restartSource(usual);
            awaitEqualContents();
        }

        etcd.kill9();
        awaitStatus("the failure", status -> status.getSourceFailure() == SourceFailure.UNREACHABLE);
        fails("standby-cannot-forward", actdctl(actd, "doctor"));
        succeeds(etcdctl(actd, "get a --consistency=s"));
        promoteByForce(actd);
    }

    private void restartSource(ServerConfig config) {
        source.member(0).kill9();
        source.member(0).relaunch(config);
        source.member(0).awaitReady();
    }

    @Test
    void clientsOfTheSourceCannotBeCounted_takeoverIsRefused() throws IOException {
        var etcd =
                startSource(ServerUnderTest.ETCD, 1, "--listen-client-http-urls=https://127.0.0.1:" + Ports.free(1)[0]);
        try (var proxy = new TcpProxy(urls(source))) {
            var actd = startStandby(1, "--standby-of=" + via(proxy));
            fails("its metrics cannot be read", () -> change(actd, Action.PROMOTE));

            // The proxy accepts connections and closes them, which is neither a rejection nor the end of the source.
            etcd.kill9();
            awaitStatus("the failure", status -> status.getSourceFailure() == SourceFailure.UNKNOWN);
            fails("may still serve clients", () -> promoteByForce(actd));
            succeeds(etcdctl(actd, "get a --consistency=s"));
            succeeds(actdctl(actd, "standby promote --force --ignore-clients"));
        }
    }
}
