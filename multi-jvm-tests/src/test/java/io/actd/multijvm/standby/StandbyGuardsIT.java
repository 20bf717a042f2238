package io.actd.multijvm.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.multijvm.client.Certificates;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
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
    }

    @Test
    void sourceRejectsTheCertificateOrHidesItsState_standbyDoesNotTakeOver() throws IOException {
        var etcd = startSource(ServerUnderTest.ETCD, 1);
        succeeds(etcdctl(etcd, "auth disable"));
        try (var proxy = new TcpProxy(urls(source))) {
            var actd = startStandby(1, "--standby-forward-writes", "--standby-of=" + via(proxy));
            actd.put("a", "1");
            // A call of the certificate's user is not one of a stranger once the source has users.
            succeeds(etcdctl(etcd, "auth enable"));
            actd.put("a", "2");
            assertEquals("2", actd.get("a"));

            assertRejectedStandbyServesNothing(etcd, actd);

            restartSource(etcd.config().with("--listen-client-http-urls=https://127.0.0.1:" + Ports.free()));
            awaitEqualContents();
            actd.get("a"); // waits until the standby has reconnected
            fails("its metrics cannot be read", () -> change(actd, Action.PROMOTE));

            // The proxy accepts connections and closes them, which is neither a rejection nor the end of the source.
            etcd.kill9();
            awaitStatus("the failure", status -> status.getSourceFailure() == SourceFailure.UNKNOWN);
            fails("may still serve clients", () -> promoteByForce(actd));
            fails("standby-cannot-forward", actdctl(actd, "doctor"));
            succeeds(etcdctl(actd, "get a --consistency=s"));
            succeeds(actdctl(actd, "standby promote --force --ignore-clients"));
        }
    }

    private void assertRejectedStandbyServesNothing(ServerProcess etcd, ServerProcess actd) {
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
    }

    private void restartSource(ServerConfig config) {
        source.member(0).kill9();
        source.member(0).relaunch(config);
        source.member(0).awaitReady();
    }
}
