package io.actd.client;

import static io.actd.client.Keys.prefix;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.AuthAdmin.Access;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.testkit.Ports;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Administration of members, users and roles. */
class AdminTest extends ServerTest {
    @Test
    void learnerAddedUpdatedAndRemoved_showsInMemberList() {
        var cluster = store.cluster();
        var founder = cluster.members().getFirst();
        assertEquals("m1", founder.name());
        assertEquals(List.of(server.url()), founder.clientUrls());
        long id =
                cluster.addLearner(List.of("http://127.0.0.1:" + Ports.free())).id();
        var moved = List.of("http://127.0.0.1:" + Ports.free());
        cluster.updateMember(id, moved);
        assertEquals(
                Set.of(founder, new ClusterAdmin.Member(id, "", moved, List.of(), true)),
                Set.copyOf(cluster.members()));
        assertRejected("in sync with leader", () -> cluster.promoteMember(id));
        assertRejected("bad leader transferee", () -> cluster.moveLeader(id));
        assertRejected("Peer URLs already exists", () -> cluster.addMember(moved));
        cluster.removeMember(id);
        assertEquals(List.of(founder), cluster.members());
    }

    private static void assertRejected(String text, Executable call) {
        var message = assertThrows(StoreException.class, call).getMessage();
        assertTrue(message.contains(text), message);
    }

    @Test
    void statusAndAlarms_describeTheMember() {
        var cluster = store.cluster();
        long revision = store.put("status", "x");
        cluster.defragment(server.url(), Duration.ofSeconds(30));
        var status = cluster.status(server.url());
        assertEquals(cluster.members().getFirst().id(), status.memberId());
        assertEquals(status.memberId(), status.leaderId());
        assertEquals(revision, status.revision());

        var activate = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setMemberID(7)
                .setAlarm(AlarmType.NOSPACE);
        store.calls().write(MaintenanceGrpc.getAlarmMethod(), activate.build());
        assertEquals(List.of(new ClusterAdmin.Alarm(7, "NOSPACE")), cluster.alarms());
        cluster.disarm(cluster.alarms().getFirst());
        assertEquals(List.of(), cluster.alarms());
    }

    @Test
    void quotas_needActd() {
        if (target == ServerUnderTest.ETCD) assertRejected("needs an actd server", store::quotas);
        else assertEquals(List.of(), store.quotas());
    }

    @Test
    @Tag("slow")
    void usersAndRoles_controlAccess() {
        var auth = store.auth();
        auth.addUser("root", "secret");
        auth.grantRole("root", "root");
        auth.addUser("shop", "old");
        auth.changePassword("shop", "new");
        auth.addUserWithoutPassword("robot");
        auth.addRole("reader");
        auth.grantRole("shop", "reader");
        auth.grantPermission("reader", prefix("shop/"), Access.READ);
        assertEquals(List.of("robot", "root", "shop"), auth.users());
        assertEquals(List.of("reader"), auth.rolesOf("shop"));
        assertEquals(List.of(new AuthAdmin.Permission(prefix("shop/"), Access.READ)), auth.permissionsOf("reader"));
        auth.enable();
        try (var root = Store.connect(store.settings().withLogin("root", "secret"));
                var shop =
                        Store.connect(store.settings().withLogin("shop", "new").withNamespace("shop/"))) {
            try {
                assertTrue(root.auth().isEnabled());
                assertEquals(0, shop.getAll(Keys.all()).count());
                assertThrows(AccessDeniedException.class, () -> shop.put("a", "1"));
                root.auth().revokePermission("reader", prefix("shop/"));
                assertThrows(AccessDeniedException.class, () -> shop.get("a"));
            } finally {
                root.auth().disable();
            }
        }
        assertFalse(auth.isEnabled());
        auth.revokeRole("shop", "reader");
        assertEquals(List.of(), auth.rolesOf("shop"));
        auth.deleteUser("shop");
        auth.deleteRole("reader");
        assertEquals(List.of("robot", "root"), auth.users());
        assertEquals(List.of(), auth.roles());
    }
}
