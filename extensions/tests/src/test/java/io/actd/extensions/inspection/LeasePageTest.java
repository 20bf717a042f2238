package io.actd.extensions.inspection;

import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.HeldLock;
import io.actd.protocol.extension.LeaseInfo;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.LeaseListResponse;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.testkit.Operations;
import io.actd.testkit.StoredObjects;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The pages of LeaseList. */
class LeasePageTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private void lease(long id, String... keys) {
        machine.grant(id, 60);
        for (var key : keys) machine.put(put(key, "v".repeat(300)).setLease(id));
    }

    private Outcome list(LeaseListRequest.Builder request) {
        return Outcome.success(LeasePage.read(
                request.build(), machine.state().current(), Operations.root(machine.state()), bytes("/services/")));
    }

    private List<List<LeaseInfo>> pages(LeaseListRequest.Builder request) {
        var pages = new ArrayList<List<LeaseInfo>>();
        do {
            var page = StateMachineFixture.ok(LeaseListResponse.class, list(request));
            pages.add(page.getLeasesList());
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        return pages;
    }

    private List<List<Long>> ids(LeaseListRequest.Builder request) {
        return pages(request).stream()
                .map(page -> page.stream().map(LeaseInfo::getID).toList())
                .toList();
    }

    private List<String> locks() {
        return pages(LeaseListRequest.newBuilder()).getFirst().stream()
                .flatMap(lease -> lease.getLocksList().stream())
                .map(lock ->
                        lock.getName().toStringUtf8() + " " + lock.getKey().toStringUtf8() + " " + lock.getWaiters())
                .toList();
    }

    @Test
    void limit_pagesInTheOrderOfIds() {
        for (long id : List.of(Long.MAX_VALUE, 7L, -3L, 1L << 40, Long.MIN_VALUE)) lease(id);
        assertEquals(
                List.of(List.of(Long.MIN_VALUE, -3L), List.of(7L, 1L << 40), List.of(Long.MAX_VALUE)),
                ids(LeaseListRequest.newBuilder().setLimit(2)));
    }

    @Test
    void waitersOfGoAndJava_oldestHoldsTheLock() {
        lease(0xb, "go/b", "nested/java/b-12", "plain", "other/a", "b");
        lease(0xa, "go/a", "nested/java/a-1", "nested/java/a-2");
        lease(-2, "signed/-2", "unsigned/fffffffffffffffe-1");
        assertEquals(
                List.of(
                        "signed signed/-2 0",
                        "unsigned unsigned/fffffffffffffffe-1 0",
                        "go go/b 1",
                        "nested/java nested/java/b-12 2"),
                locks());
        assertEquals(
                List.of(List.of(-2L, 0xbL)), ids(LeaseListRequest.newBuilder().setHoldersOnly(true)));
        machine.revoke(-2);
        machine.revoke(0xb);
        assertEquals(List.of("go go/a 0", "nested/java nested/java/a-1 1"), locks());
    }

    @Test
    void readWriteLock_isHeldByTheOlderSide() {
        lease(1, "rw/read/1-1");
        lease(2, "rw/write/2-1");
        lease(3, "rw/read/3-1");
        assertEquals(List.of("rw/read rw/read/1-1 2"), locks());
        machine.revoke(1);
        assertEquals(List.of("rw/write rw/write/2-1 1"), locks());
    }

    @Test
    void manyKeys_areCountedButCut() {
        lease(1, IntStream.range(0, 400).mapToObj(i -> i + "/1").toArray(String[]::new));
        var lease = pages(LeaseListRequest.newBuilder()).getFirst().getFirst();
        assertEquals(400, lease.getKeyCount());
        assertEquals(10, lease.getKeysCount());
        assertTrue(lease.getMoreLocks());
        assertEquals(256, lease.getLocks(0).getValue().size());
        assertTrue(lease.getSerializedSize() < 70_000);
    }

    @Test
    void longKeys_shortenThePage() {
        for (int id = 1; id <= 20; id++) lease(id, id + "k".repeat(60_000));
        assertEquals(
                List.of(18, 2),
                pages(LeaseListRequest.newBuilder()).stream().map(List::size).toList());
    }

    @Test
    void fewHolders_pageEndsAfterItsCandidates() {
        for (int id = 1; id <= 10_000; id++) lease(id);
        lease(0x10000, "lock/10000");
        assertEquals(List.of(List.of(), List.of(0x10000L)), ids(filter("lock/")));
        assertEquals(
                List.of(List.of(), List.of(0x10000L)),
                ids(LeaseListRequest.newBuilder().setHoldersOnly(true)));
    }

    @Test
    void invalidRequest_isRejected() {
        for (var request : List.of(
                LeaseListRequest.newBuilder().setLimit(-1),
                filter("x".repeat(1025)),
                LeaseListRequest.newBuilder().setPageToken(bytes("x")))) {
            assertEquals(
                    EtcdError.INVALID_REQUEST,
                    assertThrows(RequestException.class, () -> LeasePage.validate(request.build()))
                            .error());
        }
    }

    private static LeaseListRequest.Builder filter(String text) {
        return LeaseListRequest.newBuilder().setFilter(bytes(text));
    }

    @Test
    void filter_matchesWholeIdsAndPartsOfKeys() {
        lease(-2);
        lease(10);
        lease(16);
        lease(255, IntStream.range(20, 40).mapToObj(i -> "job/" + i).toArray(String[]::new));
        assertEquals(List.of(List.of(10L, 16L)), ids(filter("10")));
        for (var text : List.of("255", "FF", "0xff", "00000000000000ff", "JOB/")) {
            assertEquals(List.of(List.of(255L)), ids(filter(text)), text);
        }
        for (var text : List.of("-2", "fffffffffffffffe")) assertEquals(List.of(List.of(-2L)), ids(filter(text)), text);
        var found = pages(filter("b/39")).getFirst().getFirst();
        assertEquals(List.of(bytes("job/39")), found.getKeysList());
        assertEquals(20, found.getKeyCount());
    }

    @Test
    void pekkoLease_isListedWithItsOwner() {
        lease(1, "release/notes");
        for (var key : List.of("pekko/lease/sbr", "pekko/loan/sbr")) {
            machine.put(put(key, "shop@host:7355\n" + new UUID(1, 2)).setLease(1));
        }
        assertEquals(List.of("pekko/lease/sbr pekko/lease/sbr 0"), locks());
        var lock = pages(filter("")).getFirst().getFirst().getLocks(0);
        assertEquals(HeldLock.Kind.PEKKO_LEASE, lock.getKind());
        assertEquals(bytes("shop@host:7355"), lock.getValue());
    }

    private List<HeldLock.Kind> kinds(String filter) {
        return pages(filter(filter)).getFirst().stream()
                .flatMap(lease -> lease.getLocksList().stream())
                .map(HeldLock::getKind)
                .toList();
    }

    @Test
    void keysNamedAfterTheirLease_areNotCalledALockOrAnElection() {
        for (int id = 1; id <= 120; id++) {
            lease(id);
            for (var name : List.of("/nodes/", "/leader/")) {
                machine.put(put(name + Long.toHexString(id), "node-" + id).setLease(id));
            }
            machine.put(put("/alive/" + Long.toHexString(id), "").setLease(id));
        }
        for (var name : List.of("/nodes/", "/leader/", "/alive/")) {
            assertEquals(List.of(HeldLock.Kind.UNKNOWN), kinds(name), name);
        }
    }

    @Test
    void keysOfTheJavaRecipes_areALockOrAnElection() {
        lease(1);
        machine.put(put("mutex/1-1", "").setLease(1));
        machine.put(put("/services/selector/1-2", "{\"Addr\":\"10.0.0.1:80\"}").setLease(1));
        assertEquals(List.of(HeldLock.Kind.LOCK), kinds("mutex"));
        assertEquals(List.of(HeldLock.Kind.ELECTION), kinds("selector"));
    }

    @Test
    void serviceInstancesAndKubernetesObjects_areNotListed() {
        lease(1);
        machine.put(
                put("/services/redis-master/1", "{\"Addr\":\"10.0.0.1:80\"}").setLease(1));
        machine.put(put("/registry/events/1", "")
                .setValue(StoredObjects.deployment(1, "web"))
                .setLease(1));
        assertEquals(List.of(), locks());
    }
}
