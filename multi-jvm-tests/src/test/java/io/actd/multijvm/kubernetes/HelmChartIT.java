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
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.testkit.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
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
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The chart with Helm 4.2 and kube-apiserver 1.34.3, which keeps its objects in etcd. {@link KubeletIT} runs the pods.
 */
@Tag("slow")
class HelmChartIT {
    private static final String SOURCE = "--set=standby.endpoints={https://etcd:2379}";

    @RegisterExtension
    static final Servers servers = new Servers();

    private static KubeApiServer api;

    @BeforeAll
    static void startKubernetes() throws IOException {
        var store = servers.start(ServerUnderTest.ETCD);
        api = new KubeApiServer(servers.newDirectory(), store.config().clientUrl());
        api.create(Files.readString(RESOURCES.resolve("cluster.yaml")));
        api.kubectl("wait", "--for=condition=established", "--timeout=2m", "crd", "--all");
    }

    @AfterAll
    static void stopKubernetes() {
        if (api != null) api.close();
    }

    static Stream<String[]> validValues() {
        return sample(3, """
                default | replicaCount=3
                default | replicaCount=1,zones.enabled=false,networkPolicy.enabled=false,podDisruptionBudget.enabled=false
                default | restore.from=/backup/snapshot.db,backup.persistence.existingClaim=old
                secure  | tls.client.extraDnsNames={actd.example.com}
                custom  | image.tag=latest
                custom  | restore.from=s3://bucket/prefix,restore.extraArgs={--at=10:42}
                platform | restore.from=/backup/actd,zones.enabled=false
                secure  | standby.endpoints={https://a:2379,https://b:2379},standby.existingSecret=etcd,auth.existingSecret=root
                access  | oidc.serviceAccounts=false,oidc.issuer=https://login.example.com,oidc.caConfigMap=ca,zones.source=pod
                """);
    }

    @ParameterizedTest
    @MethodSource("validValues")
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

    static Stream<String[]> invalidValues() {
        return sample(8, """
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
                flags.backend=rocks                                  | must be one of auto, leveldb, rocksdb
                flags.quota-backend-bytes=8Gi                        | must be a value of type int
                flags.corrupt-check-time=30                          | must be a value of type duration
                flags.pre-vote=yes                                   | must be a value of type bool
                serviceAccount.create=false,zones.source=node        | set serviceAccount.name
                monitoring.prometheusRule.enabled=true,monitoring.podMonitor.enabled=true,monitoring.prometheusRule.disabledAlerts={ActdSlow} | no alert ActdSlow
                flags.force-new-cluster=true                         | replicaCount=1
                service.type=LoadBalancer                            | anybody could read and write
                auth.existingSecret=root                             | needs auth.enabled
                tls.client.requireClientCertificates=true            | needs existingSecret
                tls.peer.existingSecret=a,tls.peer.issuerRef.name=b  | either
                monitoring.prometheusRule.enabled=true               | needs monitoring.podMonitor
                standby.endpoints={etcd:2379}                        | endpoints
                standby.existingSecret=etcd                          | need standby.endpoints
                standby.endpoints={http://a:1},flags.standby-of=b    | flags.standby-of conflicts
                standby.endpoints={http://a:1},auth.enabled=true     | set auth.existingSecret
                standby.endpoints={https://a:1},standby.existingSecret=etcd | set tls.client.requireClientCertificates
                backup.enabled=true,backup.user=backup               | backup.user needs auth.enabled
                backup.enabled=true,backup.user=root,auth.enabled=true | must not be root
                backup.enabled=true,backup.user=b,auth.enabled=true,auth.existingSecret=r,standby.endpoints={http://a:1} | cannot add one
                backup.encryptTo={backup.pub}                        | encryptTo
                monitoring.user=prometheus,auth.enabled=true         | logs in by certificate
                standby.endpoints={http://a:1},standby.user=standby  | must be set together
                tls.client.userFrom=uri                              | needs tls.client.requireClientCertificates
                tls.peer.existingSecret=a,tls.peer.allowedUris={spiffe://a/b} | set tls.peer.uri
                oidc.serviceAccounts=true                            | oidc needs auth.enabled
                oidc.serviceAccounts=true,auth.enabled=true          | set oidc.audiences
                oidc.rules[0].role=root                              | claims
                oidc.issuer=https://a,oidc.audiences={a},auth.enabled=true,networkPolicy.egress.enabled=true | set networkPolicy.egress.issuer
                """);
    }

    @ParameterizedTest
    @MethodSource("invalidValues")
    void invalidValues_areRejected(String settings, String message) {
        assertFails(message, run("helm", "template", CHART.toString(), IMAGE, "--set=" + settings));
    }

    @ParameterizedTest
    @CsvSource({
        "auth.enabled=false, true",
        "auth.enabled=true, false",
        "networkPolicy.clientsFrom[0].ipBlock.cidr=10.0.0.0/8, false"
    })
    void clientPort_isLimitedToTheNamespaceUnlessItIsProtected(String setting, boolean limited) {
        var objects = output(run("helm", "template", CHART.toString(), IMAGE, "--set=" + setting));
        assertEquals(limited, objects.contains("- podSelector: {}"));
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
        var release = new Release(api, "platform");
        release.upgrade(values("secure"), "--set=zones.source=node");
        release.upgrade(values("platform"));
        var manifest = output(api.run("helm", "", "get", "manifest", "actd", "--namespace=platform"));
        var objects = Tools.json(
                output(api.run("kubectl", manifest, "get", "--namespace=platform", "--filename=-", "--output=json")));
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
                    List.of("mirror", "other"), pod.at("/spec/imagePullSecrets").findValuesAsText("name"));
            pod.findValuesAsText("image").forEach(image -> assertContains("mirror.invalid:5000/actd:", image));
            assertEquals("prepare", pod.at("/spec/initContainers/0/name").asText());
            assertTrue(pod.at("/spec/automountServiceAccountToken").asBoolean());
        }
        assertEquals("storage", member.at("/spec/serviceAccountName").asText());
        assertEquals(
                720,
                member.at("/spec/containers/0/startupProbe/failureThreshold").asInt());
        assertEquals("proxy", member.at("/spec/containers/1/name").asText());
        assertEquals("proxy", backup.at("/spec/containers/1/name").asText());
        // An ordinary container would keep the Job from completing.
        assertEquals("Always", setup.at("/spec/initContainers/1/restartPolicy").asText());
    }

    @Test
    void accessValues_upgradeAnExistingReleaseAndKeepRootFromTheBackup() {
        var release = new Release(api, "access");
        release.upgrade("--set=auth.enabled=true,backup.enabled=true,flags.audit-log=stderr");
        assertContains("The backup logs in as root", release.notes());
        release.upgrade(values("access"), "--set=flags.audit-log=null");

        var backup = release.object("Deployment", "actd-backup").at("/spec/template/spec");
        assertEquals("backup", variable(backup, "ETCDCTL_USER"));
        assertEquals("actd-backup-user", source(backup, variable(backup, "ETCDCTL_PASSWORD_FILE")));
        assertContains("--encrypt-to=age1", backup.toString());
        assertFalse(backup.toString().contains("actd-root"), backup::toString);
        var setup = release.object("Job", "actd-setup-.*").at("/spec/template/spec");
        assertEquals("actd-backup-user", source(setup, variable(setup, "BACKUP_PASSWORD_FILE")));
        assertEquals("spiffe://example.org/ns/prometheus", variable(setup, "MONITOR_USER"));

        var member = release.object("StatefulSet", "actd").at("/spec/template/spec");
        assertEquals("stdout", variable(member, "ETCD_AUDIT_LOG"));
        assertEquals(
                "spiffe://example.org/ns/*,spiffe://example.org/actd",
                variable(member, "ETCD_CLIENT_CERT_ALLOWED_URI"));
        assertEquals("actd-oidc-roles", source(member, variable(member, "ETCD_OIDC_ROLES_FILE")));
        assertEquals("kube-root-ca.crt", source(member, variable(member, "ETCD_OIDC_CA_FILE")));
        for (var pod : List.of(member, backup, setup)) {
            assertFalse(pod.toString().contains("private-key"), pod::toString);
        }
        assertContains("192.0.2.7/32", release.kubectl("get", "networkpolicy/actd-member", "--output=json"));

        var password = release.object("Secret", "actd-backup-user").required("data");
        release.upgrade("--set-json=oidc.rules=[]");
        assertEquals(
                "[]",
                release.object("ConfigMap", "actd-oidc-roles")
                        .at("/data/roles.yaml")
                        .asText());
        assertEquals(member, release.object("StatefulSet", "actd").at("/spec/template/spec"));
        assertEquals(password, release.object("Secret", "actd-backup-user").required("data"));
    }

    @Test
    void encryptedSnapshot_isRestoredWithTheKeyThroughMemory() {
        var release = new Release(api, "decrypt");
        release.upgrade(values("access"), "--set=restore.from=/backup/a.db.age");
        var pod = release.object("Job", "actd-restore-.*").at("/spec/template/spec");
        assertEquals("snapshot", pod.at("/containers/0/command/1").asText());
        assertContains("--decrypt-with=/etc/actd/backup-key/key", pod.toString());
        assertEquals("private-key", source(pod, "/etc/actd/backup-key/key"));
        assertEquals(
                "Memory",
                volume(pod, variable(pod, "TMPDIR")).at("/emptyDir/medium").asText());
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
        for (var expected : List.of("mirror.invalid/team/actd:", "mirror.invalid/actd:", "app-locks", "app-events")) {
            assertContains(expected, objects);
        }
        assertFalse(objects.contains("app.kubernetes.io/name: actd") || objects.contains("runAsUser"), objects);
    }

    @Test
    void notes_nameTheConsoleUnlessItIsDisabled() {
        var release = new Release(api, "notes");
        release.upgrade();
        assertContains("http://localhost:2379/ui/", release.notes());
        assertContains("kubectl -n notes port-forward pod/actd-0 2379", release.notes());
        release.upgrade("--set=flags.enable-console=false");
        assertFalse(release.notes().contains("console"));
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
        var release = new Release(api, "upgrades");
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
        release.upgrade("--set=replicaCount=3,membership.voters=3", "--force-conflicts", "--no-hooks");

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

    @Test
    void fewerPods_movesTheirVotesInAHook() {
        var release = new Release(api, "voters");
        release.upgrade("--set=replicaCount=7,membership.voters=5");
        var enough = output(release.tryUpgrade("--dry-run=server", "--set=replicaCount=7,membership.voters=3"));
        assertFalse(enough.contains("helm.sh/hook"), enough);
        var fewer = output(release.tryUpgrade("--dry-run=server", "--set=replicaCount=3,membership.voters=3"));
        assertContains("helm.sh/hook: pre-upgrade", fewer);
        assertContains("args: - \"3\" env:", fewer.replaceAll("\\s+", " "));
        var removedPods = "{name: REMOVED_PODS, value: \"actd-3 actd-4 actd-5 actd-6\"}";
        long jobs = fewer.lines().filter(line -> line.contains(removedPods)).count();
        assertEquals(2, jobs, "the hook drains the pods, and the setup Job cancels that");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            standby.forwardWrites=true                                   | FORWARD_WRITES OF
            standby.existingSecret=etcd,standby.clientCertificate=false  | CACERT FORWARD_WRITES OF
            standby.existingSecret=etcd,tls.client.existingSecret=tls,tls.client.requireClientCertificates=true | CACERT CERT FORWARD_WRITES KEY OF
            standby.existingSecret=etcd,auth.enabled=true,auth.existingSecret=root | CACERT CERT FORWARD_WRITES KEY OF PASSWORD_FILE USER
            standby.user=standby,standby.passwordSecret=standby          | FORWARD_WRITES OF PASSWORD_FILE USER
            """)
    void standby_getsTheCredentialsThatItsSourceNeeds(String settings, String flags) {
        var objects = output(run("helm", "template", CHART.toString(), IMAGE, SOURCE, "--set=" + settings));
        var variables = Pattern.compile("ETCD_STANDBY_(\\w+)").matcher(objects).results();
        assertEquals(
                List.of(flags.split(" ")),
                variables.map(variable -> variable.group(1)).toList());
    }

    @Test
    void upgradeThatRemovesTheSource_firstRequiresAFinishedStandby() {
        var release = new Release(api, "standby");
        var noSource = "--set-json=standby.endpoints=[]";
        Predicate<String> hasHook = settings -> output(release.tryUpgrade("--dry-run=server", noSource, settings))
                .contains("actd-require-finished");
        release.upgrade(SOURCE);
        assertContains("actdctl standby status", release.notes());
        assertTrue(hasHook.test("--set=replicaCount=3"));
        assertFalse(hasHook.test(SOURCE));
        assertFalse(hasHook.test("--set=flags.standby-of=https://etcd:2379"));
        release.upgrade(noSource, "--no-hooks");
        assertFalse(hasHook.test("--set=replicaCount=3"));
    }

    @Test
    void restoreJob_belongsToTheStatefulSetAndMustSucceedBeforeMembersStart() {
        var release = new Release(api, "restore");
        release.upgrade("--set=replicaCount=0,backup.enabled=true");
        assertEquals(
                0,
                release.object("Deployment", "actd-backup")
                        .requiredAt("/spec/replicas")
                        .asInt());
        release.upgrade("--set=replicaCount=3,restore.from=/backup/actd");
        var job = release.object("Job", "actd-restore-.*").required("metadata");
        assertEquals(
                release.object("StatefulSet", "actd").requiredAt("/metadata/uid"), job.at("/ownerReferences/0/uid"));
        assertFails("the restore has not succeeded", release.tryUpgrade("--set=restore.from="));

        release.kubectl(
                "patch",
                "job",
                job.path("name").asText(),
                "--subresource=status",
                "--patch={\"status\":{\"succeeded\":1}}");
        release.upgrade("--set=restore.from=");
        release.object("PersistentVolumeClaim", "data-actd-0");
        var backup = release.object("Deployment", "actd-backup").at("/spec/template/spec/containers/0");
        assertEquals("/readyz", backup.at("/readinessProbe/httpGet/path").asText());
        assertContains("--follow-restore", backup.path("args").toString());
        assertContains("--keep-retrying", backup.path("args").toString());
    }

    /** Returns the cells of so many random rows of a table, or of all rows at full size. */
    private static Stream<String[]> sample(int count, String table) {
        return Rotation.someOf(count, table.lines().toList()).stream().map(row -> row.split(" *\\| *", -1));
    }

    private static String variable(JsonNode pod, String name) {
        return find(pod.at("/containers/0/env"), "name", name).path("value").asText();
    }

    /** Returns the volume that the first container mounts as a whole at this directory. */
    private static JsonNode volume(JsonNode pod, String directory) {
        var mount = find(pod.at("/containers/0/volumeMounts"), "mountPath", directory);
        assertFalse(mount.has("subPath"), mount::toString);
        return find(pod.path("volumes"), "name", mount.path("name").asText());
    }

    /** Returns the name of the Secret or ConfigMap that has this file of the first container. */
    private static String source(JsonNode pod, String file) {
        var volume = volume(pod, file.substring(0, file.lastIndexOf('/')));
        return volume.has("secret")
                ? volume.at("/secret/secretName").asText()
                : volume.findPath("configMap").path("name").asText();
    }

    private static JsonNode find(JsonNode list, String field, String value) {
        return list.valueStream()
                .filter(element -> element.path(field).asText().equals(value))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + value + " in " + list));
    }

    private static void assertFails(String message, ExternalCommand.Result result) {
        assertNotEquals(0, result.exitCode());
        assertContains(message, result.err());
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }
}
