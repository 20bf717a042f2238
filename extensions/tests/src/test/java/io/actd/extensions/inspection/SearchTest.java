package io.actd.extensions.inspection;

import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.op;
import static io.actd.statemachine.TestRequests.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.SearchRequest;
import io.actd.protocol.extension.SearchResponse;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.testkit.Operations;
import io.actd.testkit.StoredObjects;
import io.actd.testkit.TestSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Search, and the paging of a large store. */
class SearchTest {
    private final StateMachineFixture machine = new StateMachineFixture();

    @AfterEach
    void close() {
        machine.close();
    }

    private static SearchRequest.Builder search(String prefix, String text) {
        return SearchRequest.newBuilder().setPrefix(bytes(prefix)).setText(bytes(text));
    }

    private List<List<String>> pages(SearchRequest.Builder request) {
        var pages = new ArrayList<List<String>>();
        do {
            var page = StateMachineFixture.ok(
                    SearchResponse.class, Operations.read(machine.state(), new Search(request.build())));
            pages.add(page.getKeysList().stream().map(ByteString::toStringUtf8).toList());
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        return pages;
    }

    @Test
    void randomStore_pagesEqualAFullScan() {
        var random = new SplittableRandom(1);
        var model = new TreeMap<String, String>();
        for (int i = 0; i < 5000; i++) {
            var key = text(random, 1 + random.nextInt(8));
            if (random.nextInt(4) == 0) {
                model.remove(key);
                machine.delete(delete(key));
            } else {
                var value = text(random, random.nextInt(12));
                model.put(key, value);
                machine.put(key, value);
            }
        }
        for (int i = 0; i < 100; i++) {
            var prefix = text(random, random.nextInt(2));
            var text = text(random, random.nextInt(7));
            boolean values = random.nextBoolean();
            int limit = 50 + random.nextInt(500);
            var expected = model.entrySet().stream()
                    .filter(entry -> entry.getKey().startsWith(prefix))
                    .filter(entry -> contains(entry.getKey(), text) || (values && contains(entry.getValue(), text)))
                    .map(Map.Entry::getKey)
                    .toList();
            var pages = pages(search(prefix, text).setValues(values).setLimit(limit));
            assertEquals(expected, pages.stream().flatMap(List::stream).toList());
            assertEquals(Math.min(limit, expected.size()), pages.getFirst().size());
        }
    }

    private static String text(SplittableRandom random, int length) {
        var text = new StringBuilder();
        while (text.length() < length) text.append("aAbB/".charAt(random.nextInt(5)));
        return text.toString();
    }

    private static boolean contains(String whole, String part) {
        return whole.toLowerCase(Locale.ROOT).contains(part.toLowerCase(Locale.ROOT));
    }

    @Test
    void longKeys_shortenThePage() {
        for (int i = 0; i < 3; i++) machine.put(i + "k".repeat(400_000), "");
        assertEquals(
                List.of(2, 1), pages(search("", "k")).stream().map(List::size).toList());
    }

    @Test
    void largeValues_endAPageOnlyIfTheyAreSearched() {
        var value = "v".repeat(1 << 20);
        for (int i = 0; i < 33; i++) machine.put("a" + i, value);
        machine.put("z", "needle");
        assertEquals(
                List.of(List.of(), List.of("z")), pages(search("", "needle").setValues(true)));
        assertEquals(List.of(List.of("z")), pages(search("", "z")));
    }

    @Test
    void kubernetesObjects_matchTheirYamlWithoutSecrets() {
        machine.put(put("1", "").setValue(StoredObjects.deployment(3, "web:1")));
        machine.put(put("2", "").setValue(StoredObjects.secret("hunter")));
        machine.put(put("3", "").setValue(StoredObjects.secret("hunter").concat(bytes("\0")))); // malformed
        assertEquals(List.of(List.of("1")), pages(search("", "replicas: 3").setValues(true)));
        assertEquals(List.of(List.of("2")), pages(search("", "password").setValues(true)));
        for (var hidden : List.of("hunter", "aHVudGVy", "helm")) {
            assertEquals(List.of(List.of()), pages(search("", hidden).setValues(true)));
        }
    }

    @Test
    void searchInValues_reservesMemoryOnlyForLargeObjectsAndLeavesHalf() {
        var replies = MemoryBudgets.ofHeap(128 << 20).of(MemoryBudgets.Budget.REPLIES);
        var memory = replies.reserve();
        var request = search("", "needle").setValues(true).build();
        var store = machine.state().store();
        machine.put("text", "x".repeat(1 << 20));
        for (int i = 0; i < 100; i++) machine.put(put("web" + i, "").setValue(StoredObjects.deployment(i, "web:1")));
        new KeySearch(store, store.revision(), request, memory).run();
        assertEquals(0, replies.usedBytes());

        machine.put(put("pod", "").setValue(StoredObjects.podWithEmptyContainers(200_000)));
        replies.acquire(replies.limitBytes());
        assertThrows(RequestException.class, () -> new KeySearch(store, store.revision(), request, memory).run());
        replies.release(replies.limitBytes());
        new KeySearch(store, store.revision(), request, memory).run();
        assertEquals(25 * (256 << 10), replies.usedBytes(), "half of the budget, in whole steps");
    }

    @Test
    void expandingKubernetesObjects_endAPage() {
        for (int i = 0; i < 5; i++) {
            machine.put(put("a" + i, "").setValue(StoredObjects.podWithEmptyContainers(200_000)));
        }
        machine.put("z", "needle");
        assertEquals(
                List.of(List.of(), List.of("z")), pages(search("", "needle").setValues(true)));
    }

    @Test
    void compactedRevision_isNotSearched() {
        machine.put("a", "1");
        machine.put("a", "2");
        machine.compact(3);
        machine.removeCompacted();
        assertThrows(ReadCompactedException.class, () -> new KeySearch(
                        machine.state().store(),
                        2,
                        search("", "a").build(),
                        MemoryBudgets.unlimited().reserve())
                .run());
    }

    @Test
    void invalidRequest_isRejected() {
        for (var request : List.of(
                search("", "").setLimit(-1),
                search("", "x".repeat(1025)),
                search("b", "").setPageToken(bytes("a")))) {
            assertEquals(
                    EtcdError.INVALID_REQUEST,
                    StateMachineFixture.errorOf(Operations.read(machine.state(), new Search(request.build()))));
        }
    }

    @Tag("slow")
    @Test
    void manyKeys_areSearchedInOnePage() {
        int keys = TestSize.of(20_000, 1_000_000);
        for (int i = 0; i < keys; ) {
            var txn = TxnRequest.newBuilder();
            for (int end = i + 100; i < end; i++) txn.addSuccess(op(put("/flat/" + (1_000_000 + i), "")));
            machine.txn(txn);
            machine.results().clear();
            if (i % 10_000 == 0) machine.flush();
        }
        var last = Integer.toString(1_000_000 + keys - 1);
        assertEquals(List.of(List.of("/flat/" + last)), pages(search("/", last)));
    }

    @Test
    void textBeyondAscii_matchesInAnyCase() {
        machine.put("city/MÜNCHEN", "");
        machine.put("city/athens", "ΟΔΌΣ");
        machine.put("city/munchen", "");
        assertEquals(List.of(List.of("city/MÜNCHEN")), pages(search("", "münchen")));
        assertEquals(List.of(List.of("city/athens")), pages(search("", "οδός").setValues(true)));
    }
}
