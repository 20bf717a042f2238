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
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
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
            platform | restore.from=/backup/actd,zones.enabled=false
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
            flags.leader-zone=a                                  | use membership.leaderZone
            flags.client-cert-auth=true                          | use tls.client
            flags.discovery-srv=example.com                      | flags.discovery-srv conflicts
            flags.quota-backend-byte=1                           | flags.quota-backend-byte is not a flag of actd
            flags.logLevel=debug                                 | flags.logLevel is not a flag of actd
            flags.metrics=extensiv                               | must be one of basic, extensive
            flags.quota-backend-bytes=8Gi                        | must be a value of type int
            flags.corrupt-check-time=30                          | must be a value of type duration
            flags.pre-vote=yes                                   | must be a value of type bool
            serviceAccount.create=false,zones.source=node        | set serviceAccount.name
            monitoring.prometheusRule.enabled=true,monitoring.podMonitor.enabled=true,monitoring.prometheusRule.disabledAlerts={ActdSlow} | no alert ActdSlow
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
    void platformValues_upgradeAnExistingReleaseAndReachEveryObject() {
        try (var release = new Release(api, "platform", servers.newDirectory())) {
            release.upgrade(values("secure"), "--set=zones.source=node");
            release.upgrade(values("platform"));
            var manifest = output(api.run("helm", "", "get", "manifest", "actd", "--namespace=platform"));
            var objects = Tools.json(output(
                    api.run("kubectl", manifest, "get", "--namespace=platform", "--filename=-", "--output=json")));
            for (var metadata : objects.required("items")
                    .valueStream()
                    .map(item -> item.path("metadata"))
                    .toList()) {
                assertEquals("storage", metadata.at("/labels/team").asText(), metadata::toString);
                assertTrue(metadata.path("labels").has("empty"), metadata::toString);
                assertEquals("storage", metadata.at("/annotations/owner").asText(), metadata::toString);
            }
            assertEquals(
                    "keep",
                    release.object("Secret", "actd-root")
                            .at("/metadata/annotations/helm.sh~1resource-policy")
                            .asText());
            assertEquals(List.of("storage"), objects.findValue("subjects").findValuesAsText("name"));

            var member = release.object("StatefulSet", "actd").at("/spec/template");
            var backup = release.object("Deployment", "actd-backup").at("/spec/template");
            var setup = release.object("Job", "actd-setup-.*").at("/spec/template");
            for (var pod : List.of(member, backup, setup)) {
                assertEquals("storage", pod.at("/metadata/labels/team").asText());
                assertEquals(
                        List.of("mirror", "other"),
                        pod.at("/spec/imagePullSecrets").findValuesAsText("name"));
                pod.findValuesAsText("image").forEach(image -> assertContains("mirror.invalid:5000/actd:", image));
                assertEquals("prepare", pod.at("/spec/initContainers/0/name").asText());
                assertTrue(pod.at("/spec/automountServiceAccountToken").asBoolean());
            }
            assertEquals("storage", member.at("/spec/serviceAccountName").asText());
            assertEquals(
                    720,
                    member.at("/spec/containers/0/startupProbe/failureThreshold")
                            .asInt());
            assertEquals("proxy", member.at("/spec/containers/1/name").asText());
            assertEquals("proxy", backup.at("/spec/containers/1/name").asText());
            // An ordinary container would keep the Job from completing.
            assertEquals(
                    "Always", setup.at("/spec/initContainers/1/restartPolicy").asText());
        }
    }

    @Test
    void existingServiceAccounts_areUsedAndNotCreated() {
        var objects = output(run(
                "helm",
                "template",
                CHART.toString(),
                IMAGE,
                "--set=serviceAccount.create=false,serviceAccount.name=a,rbac.create=false,zones.source=node",
                "--set=backup.enabled=true,backup.existingServiceAccount=b"));
        assertContains("serviceAccountName: \"a\"", objects);
        assertContains("serviceAccountName: \"b\"", objects);
        assertFalse(objects.contains("kind: ServiceAccount") || objects.contains("kind: ClusterRole"), objects);
    }

    @Test
    void twoSubcharts_takeTheParentsRegistryAndHaveTheirOwnSelectors(@TempDir Path parent) throws IOException {
        Files.createSymbolicLink(Files.createDirectory(parent.resolve("charts")).resolve("actd"), CHART.toRealPath());
        Files.writeString(parent.resolve("Chart.yaml"), """
                apiVersion: v2
                name: parent
                version: 1.0.0
                dependencies: [{name: actd, version: ">=0.0.0-0", alias: a}, {name: actd, version: ">=0.0.0-0", alias: b}]
                """);
        Files.writeString(parent.resolve("values.yaml"), """
                global: {imageRegistry: mirror.invalid, security: {allowInsecureImages: true}}
                a: {nameOverride: locks, image: {repository: team/actd}, podSecurityContext: {runAsUser: ""}}
                b: {nameOverride: events, image: {repository: "localhost:5000/actd"}, podSecurityContext: {runAsUser: ""}}
                """);
        var objects = output(run("helm", "template", "app", parent.toString()));
        for (var expected : List.of("mirror.invalid/team/actd:", "mirror.invalid/actd:", "app-locks", "app-events"))
            assertContains(expected, objects);
        assertFalse(objects.contains("app.kubernetes.io/name: actd") || objects.contains("runAsUser"), objects);
    }

    @Test
    void notes_nameTheConsoleUnlessItIsDisabled() {
        try (var release = new Release(api, "notes", servers.newDirectory())) {
            release.upgrade();
            assertContains("http://localhost:2379/ui/", release.notes());
            assertContains("kubectl -n notes port-forward pod/actd-0 2379", release.notes());
            release.upgrade("--set=flags.enable-console=false");
            assertFalse(release.notes().contains("console"));
        }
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

            assertConsoleOpens(release, first);

            release.kubectl("scale", "statefulset/actd", "--replicas=4");
            var replica = release.startMember(3).await("readinessProbe");
            var targets =
                    Stream.concat(voters.stream(), Stream.of(replica, backup)).toList();
            try (var prometheus = new Prometheus(servers.newDirectory(), "any-name", targets)) {
                output(replica.exec("actdctl put k saved"));
                awaitOutput(
                        replica,
                        "actdctl cluster status",
                        "(?s)actd-0 +\\w+ +a .*actd-1 +\\w+ +b .*actd-2 +\\w+ +c .*actd-3 +replica +- ");
                awaitOutput(backup, "actdctl get k --backup /backup/actd", "saved");
                prometheus.await(
                        "count(actd:member:up) == 4 and count(actd:backup:up) == 1 unless on () ALERTS{severity='critical'}");
                assertDashboardAndAlertsHaveData(release, prometheus, first);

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

    /** Connects to the pod in place of a forwarded port, and verifies the certificate for the name in the notes. */
    private static void assertConsoleOpens(Release release, LocalPod member) {
        var url = Pattern.compile("https://\\S+/ui/")
                .matcher(release.notes())
                .results()
                .findFirst()
                .orElseThrow()
                .group();
        assertContains(
                "<html",
                output(member.exec(
                        "curl -fsS --noproxy '*' --cacert $ETCDCTL_CACERT --cert $ETCDCTL_CERT --key $ETCDCTL_KEY"
                                + " --connect-to ::" + member.endpoint("client") + " " + url)));
    }

    /** Substitutes the variables as Grafana does for "All". */
    private static void assertDashboardAndAlertsHaveData(Release release, Prometheus prometheus, LocalPod member)
            throws IOException {
        var dashboard = Tools.json(release.object("ConfigMap", "actd-dashboard")
                .path("data")
                .iterator()
                .next()
                .asText());
        var queries = dashboard.findValuesAsText("expr");
        assertFalse(queries.isEmpty());
        var selectors = Pattern.compile("\\b(etcd|actd|process)_\\w+(\\{.*?})?")
                .matcher(Files.readString(CHART.resolve("monitoring/alerts.yaml")))
                .results()
                .map(selector -> selector.group());
        output(member.exec("actdctl get k"));
        Stream.concat(queries.stream(), selectors)
                .map(query -> query.replace("$job", "any-name")
                        .replace("$__rate_interval", "5m")
                        .replaceAll("\\$(cluster|namespace|instance)", ".*")
                        .replaceAll(" > 0$", ""))
                // These series end soon after the last request.
                .map(query -> query.matches("actd_(client|slowest)_.*") ? query + "[1h]" : query)
                // This metric has no series until there is an alarm.
                .map(query -> query.contains("server_alarms") ? query + " or vector(0)" : query)
                .forEach(prometheus::await);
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
