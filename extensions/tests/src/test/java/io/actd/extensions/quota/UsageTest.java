package io.actd.extensions.quota;

import static io.actd.statemachine.TestRequests.bytes;
import static io.actd.statemachine.TestRequests.delete;
import static io.actd.statemachine.TestRequests.put;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.RequestException;
import io.actd.protocol.extension.PrefixUsage;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.extension.UsageRequest.Order;
import io.actd.protocol.extension.UsageResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.StateMachineFixture;
import io.actd.statemachine.testkit.Operations;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Usage reports. */
class UsageTest {
    private final StateMachineFixture machine = new StateMachineFixture(new QuotaExtension());

    @AfterEach
    void close() {
        machine.close();
    }

    private UsageResponse usage(UsageRequest.Builder request) {
        return (UsageResponse) new Usage(request.build(), 0)
                .read(machine.state().current(), Operations.root(machine.state()))
                .response();
    }

    private static List<String> names(List<PrefixUsage> usages) {
        return usages.stream().map(usage -> usage.getPrefix().toStringUtf8()).toList();
    }

    @Test
    void orders_returnTheFirstChildren() {
        machine.put("large/1", "v".repeat(100));
        for (int i = 0; i < 3; i++) machine.put("many/" + i, "");
        for (int i = 0; i < 5; i++) machine.put("hot", "");
        machine.put("old/1", "v".repeat(200));
        machine.delete(delete("old/1"));
        var first = new ArrayList<String>();
        for (var order : List.of(Order.NAME, Order.KEYS, Order.LIVE_BYTES, Order.HISTORY_BYTES, Order.WRITES)) {
            first.addAll(names(
                    usage(UsageRequest.newBuilder().setOrder(order).setLimit(1)).getChildrenList()));
        }
        assertEquals(List.of("hot", "many/", "large/", "old/", "hot"), first);
        assertEquals(
                List.of("hot", "old/1"),
                names(usage(UsageRequest.newBuilder().setHotKeys(2)).getHotKeysList()));
    }

    @Test
    void longNames_shortenThePage() {
        for (int i = 0; i < 3; i++) machine.put(i + "k".repeat(400_000), "");
        var page = usage(UsageRequest.newBuilder());
        assertEquals(2, page.getChildrenCount());
        assertEquals(
                1,
                usage(UsageRequest.newBuilder().setPageToken(page.getNextPageToken()))
                        .getChildrenCount());
    }

    @Test
    void passedDeadline_stopsTheScan() {
        machine.put("a", "");
        assertThrows(RequestException.class, () -> new Usage(UsageRequest.getDefaultInstance(), System.nanoTime() - 1)
                .read(machine.state().current(), Operations.root(machine.state())));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void randomWrites_figuresEqualAFullScan(long seed) {
        var random = new SplittableRandom(seed);
        var events = new ArrayList<Event>();
        machine.grant(1L << 40, 60);
        for (int step = 1; step <= 3000; step++) {
            var key = randomBytes(random, 1 + random.nextInt(7));
            var command = StateMachineFixture.command();
            if (random.nextInt(8) > 0) {
                command.setPut(put("", "v".repeat(random.nextInt(300)))
                        .setKey(key)
                        .setLease(random.nextBoolean() ? 0 : 1L << 40));
            } else {
                command.setDeleteRange(delete("")
                        .setKey(key)
                        .setRangeEnd(key.size() > 2 ? KeyRange.ofPrefix(key).end() : ByteString.EMPTY));
            }
            var applied = machine.apply(command).events();
            if (applied != null) events.addAll(applied.events());
            if (step % 700 == 0) machine.compact(machine.state().store().revision() - 100);
            if (step % 900 == 0) machine.removeCompacted();
            if (step % 1000 == 0) machine.reopen();
            if (step % 100 == 0) {
                assertEqualsScan(
                        events, randomBytes(random, random.nextInt(3)), randomBytes(random, 1 + random.nextInt(2)));
            }
        }
    }

    private static ByteString randomBytes(SplittableRandom random, int length) {
        var bytes = new byte[length];
        for (int i = 0; i < length; i++) bytes[i] = new byte[] {0, '/', 'a', -1}[random.nextInt(4)];
        return ByteString.copyFrom(bytes);
    }

    private void assertEqualsScan(List<Event> events, ByteString prefix, ByteString delimiter) {
        var expected = scan(events, prefix, delimiter);
        var request = UsageRequest.newBuilder()
                .setPrefix(prefix)
                .setDelimiter(delimiter)
                .setLimit(40);
        assertEquals(expected, allPages(request.clone()));
        var total = usage(request).getTotal();
        assertEquals(expected.stream().mapToLong(PrefixUsage::getLiveBytes).sum(), total.getLiveBytes());
        assertEquals(
                expected.stream().mapToLong(PrefixUsage::getKeys).sum(),
                usage(request.setCountOnly(true)).getTotal().getKeys());
        var counts = expected.stream()
                .filter(child -> child.getKeys() > 0)
                .map(child ->
                        child.toBuilder().clearLiveBytes().clearHistoryBytes().build());
        assertEquals(counts.toList(), allPages(request));
    }

    private List<PrefixUsage> allPages(UsageRequest.Builder request) {
        var children = new ArrayList<PrefixUsage>();
        do {
            var page = usage(request);
            page.getChildrenList()
                    .forEach(child -> children.add(
                            child.toBuilder().clearWritesPerSecond().build()));
            request.setPageToken(page.getNextPageToken());
        } while (!request.getPageToken().isEmpty());
        return children;
    }

    /** Computes the children from all events, newest first. */
    private List<PrefixUsage> scan(List<Event> events, ByteString prefix, ByteString delimiter) {
        long compacted = machine.state().store().compactedRevision();
        var children = new TreeMap<ByteString, PrefixUsage.Builder>(ByteString.unsignedLexicographicalComparator());
        var replacedAt = new HashMap<ByteString, Long>();
        for (var event : events.reversed()) {
            var kv = event.getKv();
            var key = kv.getKey();
            boolean isPut = event.getType() == Event.EventType.PUT;
            var replaced = replacedAt.put(key, kv.getModRevision());
            boolean isLive = isPut && replaced == null;
            if (!key.startsWith(prefix) || (!isLive && (isPut ? replaced : kv.getModRevision()) <= compacted)) continue;
            int at = key.toString(ISO_8859_1).indexOf(delimiter.toString(ISO_8859_1), prefix.size());
            var child = children.computeIfAbsent(
                    at < 0 ? key : key.substring(0, at + delimiter.size()),
                    name -> PrefixUsage.newBuilder().setPrefix(name));
            if (isLive) {
                child.setKeys(child.getKeys() + 1)
                        .setLiveBytes(child.getLiveBytes()
                                + key.size()
                                + kv.getValue().size());
            } else {
                child.setHistoryBytes(child.getHistoryBytes() + (isPut ? kv.getSerializedSize() : key.size()));
            }
        }
        return children.values().stream().map(PrefixUsage.Builder::build).toList();
    }
}
