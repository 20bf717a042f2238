package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdutl.Actdutl;
import io.actd.extensions.api.tool.CommandRunner;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Follows the recovery guides in docs/operations. The commands are read from their Markdown, and only their addresses
 * and paths are replaced. A test does itself what a guide says in prose, and fails if it has left out a command.
 */
@Tag("slow")
class RecoveryGuidesTest {
    private static final Pattern BLOCK = Pattern.compile("(?s)```sh\n(.*?)```");
    private static final Pattern URL = Pattern.compile("http://(?:m|10\\.0\\.0\\.)(\\d):(2379|2380)");

    @TempDir
    Path dir;

    private TestCluster cluster;
    private final List<Guide> guides = new ArrayList<>();

    /** The commands of one section. */
    private final class Guide {
        private final List<String> commands = new ArrayList<>();

        Guide(String file, String heading) {
            var text = assertDoesNotThrow(() -> Files.readString(Path.of("../docs/operations", file)));
            var section = text.split("\n## " + heading + "\n", -1)[1].split("\n##", -1)[0];
            BLOCK.matcher(section)
                    .results()
                    .flatMap(block -> block.group(1).replace("\\\n", " ").lines())
                    .map(line -> line.replaceFirst("#.*", "").strip())
                    .filter(line -> !line.isEmpty())
                    .forEach(commands::add);
            guides.add(this);
        }

        /** Returns the next command, which must begin like this. */
        String next(String beginning) {
            var command = commands.removeFirst();
            assertTrue(command.startsWith(beginning), command);
            return command;
        }
    }

    @BeforeEach
    void create() throws IOException {
        cluster = new TestCluster(dir);
        Files.writeString(dir.resolve("secret"), "0123456789abcdef".repeat(4));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    /** Runs a command on a host. It does not wait for a member that it starts. Returns the output of actdctl. */
    private String run(String command, int number) {
        var host = cluster.host(number);
        var local = URL.matcher(command)
                .replaceAll(url -> {
                    var named = cluster.host(Integer.parseInt(url.group(1)));
                    return url.group(2).equals("2379") ? named.clientUrl : named.peerUrl;
                })
                .replace("http://0.0.0.0:2379", host.clientUrl)
                .replace("http://0.0.0.0:2380", host.peerUrl)
                .replaceAll("/var/lib/actd|m1\\.etcd", host.dataDir.toString())
                .replace("/etc/actd/secret", dir.resolve("secret").toString())
                .replace("backup.db", dir.resolve("backup.db").toString());
        var words = TestCluster.words(local);
        var arguments = words.subList(1, words.size());
        switch (words.getFirst()) {
            case "actdctl" -> {
                return retry(local.substring("actdctl ".length()));
            }
            case "actdutl" ->
                assertEquals(
                        0, CommandRunner.run(new CommandLine(new Actdutl()), arguments.toArray(String[]::new)), local);
            case "actd", "bin/actd" -> {
                host.flags.putAll(TestCluster.flags(arguments));
                host.start();
            }
            default -> TestCluster.execute(words);
        }
        return "";
    }

    /** Its errors go to the output of the test. */
    private ActdctlRunner.Result actdctl(String arguments) {
        var out = new ByteArrayOutputStream();
        int status = new ActdctlRunner("").runWithSharedStreams(out, cluster.withEndpoints(arguments));
        return new ActdctlRunner.Result(status, out.toString(StandardCharsets.UTF_8), "");
    }

    private String retry(String arguments) {
        return TestCluster.await(() -> actdctl(arguments), result -> result.exitCode() == 0)
                .out();
    }

    private void startManual() {
        cluster.start(3, Map.of());
        retry("put color red");
    }

    /** Starts three voters and a replica. */
    private void startManaged() {
        var command = new Guide("managed-membership.md", "Start a cluster").next("actd --voters 3");
        for (int i = 1; i <= 4; i++) {
            cluster.host(i).flags.keySet().retainAll(List.of("name"));
            run(command, i);
        }
        cluster.running().forEach(TestCluster.Host::member);
        awaitStatus("3 of 3 voters", "1 of 1 replicas");
        retry("put color red");
    }

    private void awaitStatus(String... texts) {
        TestCluster.await(
                () -> actdctl("cluster status"),
                result -> result.exitCode() == 0 && Stream.of(texts).allMatch(result.out()::contains));
    }

    private void assertRecovered() {
        cluster.running().forEach(TestCluster.Host::member);
        awaitStatus("Healthy", "3 of 3 voters");
        for (var host : cluster.running()) {
            assertEquals("color\nred\n", retry("get color --endpoints " + host.clientUrl));
        }
        retry("put color green");
        for (var guide : guides) assertEquals(List.of(), guide.commands, "commands that were not run");
    }

    /** Saves a backup, and later loses everything. */
    private void saveAndStop() {
        run("actdctl snapshot save backup.db --endpoints http://m1:2379", 1);
        retry("put color blue");
        var members = cluster.running();
        cluster.close();
        for (var host : members) TestCluster.execute(List.of("mv", host.dataDir.toString(), host.dataDir + ".old"));
    }

    /** Cuts the power, and brings back only one host. Follows the guide until that is a cluster of its own. */
    private void recoverOn(int survivor) {
        var host = cluster.host(survivor);
        retry("get color --endpoints " + host.clientUrl);
        var members = cluster.running();
        cluster.dropped = message -> true;
        cluster.close();
        cluster.dropped = message -> false;
        host.start();

        var guide = new Guide("membership.md", "Recover from loss of quorum");
        var doctor = guide.next("actdctl doctor").substring("actdctl ".length());
        TestCluster.await(() -> actdctl(doctor), result -> result.out().contains(host.name + " has applied most"));
        host.stop();
        run(guide.next("cp "), survivor);
        run(guide.next("actd FLAGS --force-new-cluster"), survivor);
        host.member();
        host.flags.remove("force-new-cluster");
        var moveAside = guide.next("mv ");
        for (int i = 1; i <= members.size(); i++) {
            if (i != survivor) run(moveAside, i);
        }
    }

    /** The guide adds m4. */
    private void addMember(int number) {
        var guide = new Guide("membership.md", "Add a member");
        guide.commands.replaceAll(command -> command.replace("m4", "m" + number).replace("0.0.4", "0.0." + number));
        var flags = cluster.host(number).flags;
        flags.keySet().retainAll(List.of("data-dir"));
        Pattern.compile("ETCD_(\\w+)=\"(.*)\"")
                .matcher(run(guide.next("actdctl member add"), number))
                .results()
                .forEach(variable ->
                        flags.put(variable.group(1).toLowerCase(Locale.ROOT).replace('_', '-'), variable.group(2)));
        run(guide.next("bin/actd"), number);
        cluster.host(number).member();
        run(guide.next("actdctl member promote"), number);
    }

    @Test
    void manualClusterLosesTwoDisks_survivorIsExtendedToThreeVoters() {
        startManual();
        recoverOn(1);
        addMember(2);
        addMember(4);
        assertRecovered();
    }

    /** The discovery list does not name the replica. */
    @Test
    void managedClusterLosesAllVoters_newProcessesJoinTheReplica() {
        startManaged();
        recoverOn(4);
        for (int i = 1; i <= 3; i++) cluster.host(i).start();
        assertRecovered();
    }

    @Test
    void manualClusterIsLost_backupIsRestoredOnOneMember() {
        startManual();
        saveAndStop();
        run(new Guide("backup-and-restore.md", "Restore a cluster").next("actdutl snapshot restore"), 1);
        for (int i = 1; i <= 3; i++) cluster.host(i).start();
        assertRecovered();
    }

    @Test
    void managedClusterIsLost_backupIsRestoredOnOneMember() {
        startManaged();
        saveAndStop();
        run(new Guide("managed-membership.md", "Restore a backup").next("actdutl snapshot restore"), 1);
        cluster.host(1).start().member();
        for (int i = 2; i <= 4; i++) cluster.host(i).start();
        assertRecovered();
    }
}
