package io.actd.extensions.audit;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Records the clients that follow the Raft log, as a continuous backup does with ten calls a second. Like a watch, such
 * a client gets a line when it starts, and none for each page. Further lines sum up what it has read.
 *
 * <p>A call is only summed up if it continues where the last one of the same requester on the same connection has
 * ended, or if it is the {@link #PROBE} of such a reader. Every other call gets its own line. Thread-safe.
 */
final class LogReaders {
    /** A reader has ended if it has made no call for this long. */
    static final Duration IDLE = Duration.ofSeconds(30);

    /** A reader is recorded this often, so that neither a crash nor the rotation of the files hides it. */
    static final Duration REMINDER = Duration.ofMinutes(10);

    /** Each call of a further reader gets its own line. */
    static final int MAX_READERS = 256;

    /** With this read, a backup confirms every two seconds that its member is up to date. It returns no key. */
    static final RangeRequest PROBE = RangeRequest.newBuilder()
            .setKey(ByteString.copyFrom(new byte[1]))
            .setCountOnly(true)
            .build();

    private static final String RPC = "/" + ExtensionGrpc.getReadLogMethod().getFullMethodName();

    private record Key(Object connection, Requester requester) {}

    /** The figures count from the reader's first call. */
    private static final class Reader {
        final Requester requester;
        final long afterIndex;
        long lastIndex;
        long calls;
        long probes;
        long calledNanos;
        long recordedNanos;

        Reader(Requester requester, long afterIndex, long nowNanos) {
            this.requester = requester;
            this.afterIndex = afterIndex;
            this.recordedNanos = nowNanos;
        }
    }

    private final AuditSink sink;
    private final String member;
    private final LongSupplier nanoTime;
    private final Map<Key, Reader> readers = new HashMap<>();

    LogReaders(AuditSink sink, String member, LongSupplier nanoTime) {
        this.sink = sink;
        this.member = member;
        this.nanoTime = nanoTime;
    }

    /** Counts a successful call, and returns whether it needs a line of its own. */
    synchronized boolean add(Object connection, Requester requester, ReadLogRequest request, ReadLogResponse page) {
        long now = nanoTime.getAsLong();
        var key = new Key(connection, requester);
        var reader = readers.get(key);
        boolean starts = reader == null || !continues(reader, request, page);
        if (reader == null || starts) {
            if (reader != null) write(reader, "end");
            else if (readers.size() >= MAX_READERS) return true;
            reader = new Reader(requester, page.getAfterIndex(), now);
            readers.put(key, reader);
        }
        reader.lastIndex = page.getAfterIndex() + page.getEntriesCount();
        reader.calls++;
        reader.calledNanos = now;
        if (now - reader.recordedNanos >= REMINDER.toNanos()) {
            reader.recordedNanos = now;
            write(reader, "running");
        }
        return starts;
    }

    /** Counts a successful {@link #PROBE}, and returns whether it needs a line of its own. */
    synchronized boolean addProbe(Object connection, Requester requester) {
        var reader = readers.get(new Key(connection, requester));
        if (reader != null) reader.probes++;
        return reader == null;
    }

    private static boolean continues(Reader reader, ReadLogRequest request, ReadLogResponse page) {
        return request.getAfterIndex() == reader.lastIndex && page.getAfterIndex() == reader.lastIndex;
    }

    /** Records the end of the readers that have made no call for this long. */
    synchronized void endIdle(Duration idle) {
        long now = nanoTime.getAsLong();
        for (var all = readers.values().iterator(); all.hasNext(); ) {
            var reader = all.next();
            if (now - reader.calledNanos < idle.toNanos()) continue;
            all.remove();
            write(reader, "end");
        }
    }

    private void write(Reader reader, String state) {
        try (var line = new AuditRecord(member)) {
            var json = line.json;
            reader.requester.writeTo(line);
            json.writeStringField("rpc", RPC);
            json.writeObjectFieldStart("reader");
            json.writeStringField("state", state);
            json.writeNumberField("calls", reader.calls);
            json.writeNumberField("probes", reader.probes);
            json.writeNumberField("after_index", reader.afterIndex);
            json.writeNumberField("last_index", reader.lastIndex);
            json.writeEndObject();
            line.writeTo(sink);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
