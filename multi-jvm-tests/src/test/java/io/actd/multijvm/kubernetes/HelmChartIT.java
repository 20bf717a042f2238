package io.actd.multijvm.kubernetes;

import static io.actd.multijvm.kubernetes.Tools.CHART;
import static io.actd.multijvm.kubernetes.Tools.IMAGE;
import static io.actd.multijvm.kubernetes.Tools.RESOURCES;
import static io.actd.multijvm.kubernetes.Tools.output;
import static io.actd.multijvm.kubernetes.Tools.run;
import static io.actd.multijvm.kubernetes.Tools.values;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Servers;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The chart with Helm 4.2 and kube-apiserver 1.34.3, which keeps its objects in actd. The pods are {@link LocalPod}s. */
@Tag("slow")
class HelmChartIT {
    @RegisterExtension
    static final Servers servers = new Servers();

    private static KubeApiServer api;

    @BeforeAll
    static void startKubernetes() throws IOException {
        api = new KubeApiServer(servers.newDirectory(), servers.start().config().clientUrl());
        api.create(Files.readString(RESOURCES.resolve("cluster.yaml")));
        api.kubectl("wait", "--for=condition=established", "--timeout=2m", "crd", "--all");
    }

    @AfterAll
    static void stopKubernetes() {
        if (api != null) api.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            default | replicaCount=3
            default | replicaCount=1,zones.enabled=false,networkPolicy.enabled=false,podDisruptionBudget.enabled=false
            default | restore.from=/backup/snapshot.db,backup.persistence.existingClaim=old
            secure  | tls.client.extraDnsNames={actd.example.com}
            custom  | image.tag=latest
            custom  | restore.from=s3://bucket/prefix,restore.extraArgs={--at=10:42}
            """)
    void validValues_passLintAndStrictValidationAndRestrictedPodSecurity(String file, String settings) {
        var values = file.equals("default") ? IMAGE : values(file);
        output(run("helm", "lint", "--strict", CHART.toString(), IMAGE, values, "--set=" + settings));
        var objects = output(
                run("helm", "template", CHART.toString(), "--namespace=strict", IMAGE, values, "--set=" + settings));
        output(api.run(
                "kubectl",
                objects,
                "create",
                "--filename=-",
                "--dry-run=server",
                "--validate=strict",
                "--warnings-as-errors"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            replicas=3                                           | replicas
            membership.voters=4                                  | voters
            backup.destination=/tmp/lost                         | destination
            fullnameOverride=a.b                                 | DNS label
            flags.voters=5                                       | flags.voters conflicts
            flags.force-new-cluster=true                         | replicaCount=1
            auth.existingSecret=root                             | needs auth.enabled
            tls.client.requireClientCertificates=true            | needs existingSecret
            tls.peer.existingSecret=a,tls.peer.issuerRef.name=b  | either
            monitoring.prometheusRule.enabled=true               | needs monitoring.podMonitor
            """)
    void invalidValues_areRejected(String settings, String message) {
        assertFails(message, run("helm", "template", CHART.toString(), IMAGE, "--set=" + settings));
    }

    @ParameterizedTest
    @CsvSource({"1.34.3, false", "1.35.0-eks-1, true"})
    void zone_comesFromThePodLabelWhereKubernetesSetsIt(String version, boolean fromLabel) {
        var objects = output(run("helm", "template", CHART.toString(), IMAGE, "--kube-version=" + version));
        assertEquals(fromLabel, objects.contains("metadata.labels['topology.kubernetes.io/zone']"));
        assertEquals(!fromLabel, objects.contains("ClusterRole"));
    }

    @Test
    void noMembers_needNoSetupJob() {
        assertContains("kind: Job", output(run("helm", "template", CHART.toString(), IMAGE, "--set=replicaCount=1")));
        assertFalse(output(run("helm", "template", CHART.toString(), IMAGE, "--set=replicaCount=0"))
                .contains("kind: Job"));
    }

    @Test
    void backupVolume_isKeptByHelmAndArgoCd() {
        var objects = output(run("helm", "template", CHART.toString(), IMAGE, "--set=backup.enabled=true"));
        var claim = objects.substring(objects.indexOf("\nkind: PersistentVolumeClaim"))
                .split("\n---", 2)[0];
        assertContains("helm.sh/resource-policy: keep", claim);
        assertContains("argocd.argoproj.io/sync-options: Prune=false,Delete=false", claim);
    }

    @Test
    void upgrades_keepSecretsAndPodTemplateAndProtectTheQuorum() {
        try (var release = new Release(api, "upgrades", servers.newDirectory())) {
            Supplier<List<JsonNode>> stable = () -> List.of(
                    release.object("Secret", "actd-peer").required("data"),
                    release.object("Secret", "actd-root").required("data"),
                    release.object("StatefulSet", "actd").requiredAt("/spec/template"));
            release.upgrade("--set=replicaCount=1,auth.enabled=true");
            var installed = stable.get();
            release.kubectl("scale", "statefulset/actd", "--replicas=7");
            release.upgrade("--set=replicaCount=7,membership.voters=5");
            assertEquals(installed, stable.get());

            assertFails("cannot scale down", release.tryUpgrade("--set=replicaCount=3"));
            assertFails("before a restore, scale", release.tryUpgrade("--set=restore.from=/backup/actd"));
            release.upgrade("--set=replicaCount=3,membership.voters=3", "--force-conflicts");

            output(api.run("helm", "", "uninstall", "actd", "--namespace=upgrades"));
            api.create("""
                    apiVersion: v1
                    kind: PersistentVolumeClaim
                    metadata: {name: data-actd-2, namespace: upgrades}
                    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
                    """);
            assertFails("delete the volume data-actd-2", release.tryUpgrade("--set=restore.from=/backup/actd"));
            release.upgrade("--set=auth.enabled=true");
            assertEquals(installed, stable.get());
        }
    }

    @Test
    void secureRelease_startsScalesAlertsAndRestartsAtNewAddresses() throws IOException {
        try (var release = new Release(api, "secure", servers.newDirectory())) {
            release.upgrade(values("secure"), "--set=membership.voterGracePeriod=1h,flags.election-timeout=3000");
            release.issueCertificates();
            var first = release.startMember(0);
            first.process().log().await("waiting for other members", Tools.TIMEOUT);
            assertLiveButNotReady(first);
            var voters = List.of(first, release.startMember(1), release.startMember(2));
            voters.forEach(pod -> pod.await("readinessProbe"));

            var backup = release.start("Deployment", "actd-backup").await("readinessProbe");
            // As after a Job that was interrupted.
            output(first.exec("actdctl user add root:other"));
            assertContains(
                    "Authentication Enabled",
                    release.start("Job", "actd-setup-.*").awaitSuccess());
            assertContains(
                    "enabled already", release.start("Job", "actd-setup-.*").awaitSuccess());
            assertFails("permission denied", first.exec("unset ETCDCTL_USER ETCDCTL_PASSWORD; actdctl get k"));

            release.kubectl("scale", "statefulset/actd", "--replicas=4");
            var replica = release.startMember(3).await("readinessProbe");
            try (var prometheus = new Prometheus(servers.newDirectory(), "any-name", List.of(first, replica, backup))) {
                output(replica.exec("actdctl put k saved"));
                awaitOutput(
                        replica,
                        "actdctl cluster status",
                        "(?s)actd-0 +\\w+ +a .*actd-1 +\\w+ +b .*actd-2 +\\w+ +c .*actd-3 +replica +- ");
                awaitOutput(backup, "actdctl get k --backup /backup/actd", "saved");
                prometheus.await(
                        "count(actd:member:up) == 2 and count(actd:backup:up) == 1 unless on () ALERTS{severity='critical'}");
                assertDashboardHasData(release, prometheus);

                voters.forEach(pod -> pod.process().kill9());
                prometheus.await(
                        "ALERTS{alertname='ActdNoQuorum',job='any-name'} and on () etcd_server_has_leader == 0");
            }

            release.killPods();
            var alone = release.startMember(0);
            alone.awaitMetric("actd_cluster_voters", 3);
            assertLiveButNotReady(alone);
            release.startMember(1);
            assertContains("saved", output(alone.await("readinessProbe").exec("actdctl get k")));
        }
    }

    @Test
    @Tag("soak")
    void singleMember_isRestoredFromItsBackupAndGrows() throws IOException {
        try (var release = new Release(api, "restore", servers.newDirectory())) {
            release.upgrade("--set=replicaCount=1,backup.enabled=true");
            output(release.startMember(0).await("readinessProbe").exec("actdctl put k saved"));
            awaitOutput(
                    release.start("Deployment", "actd-backup").await("readinessProbe"),
                    "actdctl get k --backup /backup/actd",
                    "saved");

            release.upgrade("--set=replicaCount=0");
            release.killPods();
            Servers.delete(release.volume("data-actd-0"));
            release.upgrade("--set=replicaCount=3,restore.from=/backup/actd");
            assertEquals(
                    0,
                    release.object("StatefulSet", "actd")
                            .requiredAt("/spec/replicas")
                            .asInt());
            release.start("Job", "actd-restore-.*").awaitSuccess();
            release.upgrade("--set=restore.from=");
            release.object("PersistentVolumeClaim", "data-actd-0");

            release.startMember(0);
            assertContains(
                    "saved",
                    output(release.startMember(1).await("readinessProbe").exec("actdctl get k")));
        }
    }

    @Test
    @Tag("soak")
    void scaledUpAndDown_removedMemberReturnsWithItsVolume() throws IOException {
        try (var release = new Release(api, "scale", servers.newDirectory())) {
            release.upgrade("--set=replicaCount=1");
            var first = release.startMember(0).await("readinessProbe");
            output(first.exec("actdctl put k saved"));

            release.upgrade("--set=replicaCount=5,membership.voters=5");
            release.start("Job", "actd-setup-.*").awaitSuccess();
            release.startMember(1);
            release.startMember(2);
            var surplus = List.of(release.startMember(3), release.startMember(4));
            first.awaitMetric("actd_cluster_voters", 5);

            release.upgrade(
                    "--set=replicaCount=3,membership.voters=3,membership.voterGracePeriod=10s,membership.replicaGracePeriod=15s");
            surplus.forEach(pod -> pod.process().terminate());
            release.start("Job", "actd-setup-.*").awaitSuccess();
            first.awaitMetric("actd_cluster_voters", 3);
            first.awaitMetric("actd_cluster_replicas", 0);

            assertContains(
                    "saved",
                    output(release.startMember(3).await("readinessProbe").exec("actdctl get k")));
        }
    }

    /** Substitutes the variables as Grafana does for "All". */
    private static void assertDashboardHasData(Release release, Prometheus prometheus) {
        var dashboard = Tools.json(release.object("ConfigMap", "actd-dashboard")
                .path("data")
                .iterator()
                .next()
                .asText());
        var queries = dashboard.findValuesAsText("expr");
        assertFalse(queries.isEmpty());
        // These have series only on the leader, under load or in trouble.
        var mayBeEmpty =
                Pattern.compile("alarms|round_trip|actd_client_|slowest|paused").asPredicate();
        for (var query : queries) {
            var substituted = query.replace("$job", "any-name")
                    .replace("$__rate_interval", "5m")
                    .replaceAll("\\$(cluster|namespace|instance)", ".*");
            prometheus.await(mayBeEmpty.test(query) ? substituted + " or vector(0)" : substituted);
        }
    }

    private static void assertLiveButNotReady(LocalPod pod) {
        assertTrue(pod.passes("startupProbe"));
        assertTrue(pod.passes("livenessProbe"));
        assertFalse(pod.passes("readinessProbe"));
    }

    private static void awaitOutput(LocalPod pod, String command, String regex) {
        Tools.await(command + " prints " + regex, pod.process(), () -> Pattern.compile(regex)
                .matcher(pod.exec(command).out())
                .find());
    }

    private static void assertFails(String message, ExternalCommand.Result result) {
        assertNotEquals(0, result.exitCode());
        assertContains(message, result.err());
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
