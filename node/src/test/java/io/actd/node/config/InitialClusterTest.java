package io.actd.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.collect.Iterables;
import io.actd.actors.bootstrap.ManualMode;
import io.actd.actors.member.MemberConfig.Start;
import io.actd.extensions.api.ConfigException;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.FlagTable;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Bootstrapping and joining clusters of several members (spec OP-33, OP-35, OP-38). */
class InitialClusterTest {
    private static final String THREE =
            "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2,c=http://127.0.0.1:3";

    private static NodeConfig config(String... args) throws Exception {
        var config = NodeConfig.of(CommandLine.parse(FlagTable.load(), List.of(args)));
        InitialClusterFlags.check(config);
        return config;
    }

    static List<Member> initialMembers(NodeConfig config) {
        return ((ManualMode) InitialClusterFlags.startFlags(config).mode()).initialMembers();
    }

    @Test
    void initialMembers_computeTheSameIds() throws Exception {
        var members = initialMembers(config("--name=a", THREE, "--initial-advertise-peer-urls=http://127.0.0.1:1"));
        assertEquals(
                members, initialMembers(config("--name=b", THREE, "--initial-advertise-peer-urls=http://127.0.0.1:2")));
        assertEquals(3, members.size());
        for (var member : members) {
            assertEquals(MemberIds.initial(member.getPeerURLsList(), "etcd-cluster"), member.getID());
        }
    }

    @Test
    void restoredDirectory_acceptsOnlyMatchingFlags() throws Exception {
        var urls = Map.of(
                "a",
                List.of("http://127.0.0.1:1"),
                "b",
                List.of("http://127.0.0.1:2"),
                "c",
                List.of("http://127.0.0.1:3"));
        var restored = new MarkerFile.Members("a", urls);
        checkRestored(restored, "--name=a", THREE, "--initial-cluster-token=other");
        checkRestored(restored, "--name=a");
        checkRestored(restored, "--name=a", "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2");
        checkRestored(restored, "--name=b", THREE, "--force-new-cluster");
        assertThrows(ConfigException.class, () -> checkRestored(restored, "--name=b", THREE));
        assertThrows(ConfigException.class, () -> checkRestored(restored, "--name=a", THREE.replace(":3", ":4")));
        assertThrows(ConfigException.class, () -> checkRestored(restored, "--name=a", THREE + ",d=http://127.0.0.1:4"));
    }

    private static void checkRestored(MarkerFile.Members restored, String... args) throws Exception {
        InitialClusterFlags.checkRestored(NodeConfig.of(CommandLine.parse(FlagTable.load(), List.of(args))), restored);
    }

    @Test
    void anotherToken_givesOtherIds() throws Exception {
        assertNotEquals(initialMembers(config()), initialMembers(config("--initial-cluster-token=x")));
    }

    @Test
    void oneNameWithTwoUrls_isOneMember() throws Exception { // spec operations.md
        var config = config(
                "--name=a",
                "--initial-cluster=a=http://127.0.0.1:9,a=http://127.0.0.1:1,b=http://127.0.0.1:2",
                "--initial-advertise-peer-urls=http://127.0.0.1:1,http://127.0.0.1:9");
        var self = Iterables.find(
                initialMembers(config), member -> member.getName().equals("a"));
        assertEquals(List.of("http://127.0.0.1:1", "http://127.0.0.1:9"), self.getPeerURLsList());
        assertEquals(List.of("http://127.0.0.1:2"), InitialClusterFlags.otherPeerUrls(config));
    }

    @Test
    void sameAddressUnderAnotherName_matches() throws Exception {
        var same = ((ManualMode) InitialClusterFlags.startFlags(config()).mode()).sameAddresses();
        assertTrue(same.test(List.of("http://localhost:2"), List.of("http://127.0.0.1:2")));
        assertFalse(same.test(List.of("http://localhost:2"), List.of("http://127.0.0.1:3")));
    }

    @Test
    void unresolvableHost_isRejected() { // spec OP-33 b
        var error = assertThrows(
                ConfigException.class,
                () -> config(
                        "--name=a",
                        "--initial-cluster=a=http://nowhere.invalid:1",
                        "--initial-advertise-peer-urls=http://127.0.0.1:1"));
        assertTrue(
                String.valueOf(error.getMessage())
                        .matches("failed to resolve nowhere\\.invalid.* to match --initial-cluster"),
                error.getMessage());
    }

    @Test
    void forceNewClusterFlag_selectsStartMode() throws Exception { // spec OP-52
        var config = NodeConfig.of(CommandLine.parse(FlagTable.load(), List.of("--force-new-cluster")));
        assertEquals(Start.FORCE_NEW_CLUSTER, config.restarted(1, 2).start());
        assertEquals(
                Start.BOOTSTRAP,
                NodeConfig.of(CommandLine.parse(FlagTable.load(), List.of()))
                        .restarted(1, 2)
                        .start());
    }
}
