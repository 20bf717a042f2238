package io.actd.persistence.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.mvcc.compaction.PhysicalCompaction;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A store with its command log, so that it can crash and replay what was not flushed. */
public final class RecoverableStore {
    /** A write, or a compaction if {@code ops} is empty. */
    public record Command(List<StoreModel.Op> ops, long compactAt) {}

    private static final byte[] INDEX = "consistent_index".getBytes(StandardCharsets.US_ASCII);

    public final Failpoints failpoints;
    private final Environment environment;
    public final List<Command> log = new ArrayList<>();
    private final UnaryOperator<Backend> reopen;
    private Backend delegate;
    private BufferedBackend.@Nullable Flush flush;
    public BufferedBackend backend;
    public MvccStore store;
    public Map<ByteString, Long> leasedKeys = Map.of();

    /** {@code reopen} turns a backend in use into one that has lost its unsynced writes. */
    public RecoverableStore(Backend delegate, UnaryOperator<Backend> reopen) {
        this(TestEnvironment.of(new Failpoints()), delegate, reopen);
    }

    public RecoverableStore(Environment environment, Backend delegate, UnaryOperator<Backend> reopen) {
        this.environment = environment;
        this.failpoints = environment.failpoints();
        this.delegate = delegate;
        this.reopen = reopen;
        this.backend = new BufferedBackend(delegate, failpoints);
        this.store = load();
    }

    private MvccStore load() {
        var keyValues = new HashMap<ByteString, Long>();
        var loaded = MvccStore.load(backend, TestEnvironment.withCache(environment, 20_000), 0, keyValues::put);
        leasedKeys = keyValues;
        return loaded;
    }

    public void apply(Command command) {
        log.add(command);
        replay(log.size() - 1);
    }

    private void replay(int at) {
        var command = log.get(at);
        if (command.ops.isEmpty()) {
            store.compact(command.compactAt);
        } else {
            var txn = store.write();
            for (var op : command.ops) {
                if (op.value() != null) txn.put(op.range().key(), op.value(), op.lease());
                else txn.delete(op.range());
            }
            txn.commit();
        }
        backend.put(Bucket.META, INDEX, ByteBuffer.allocate(8).putLong(at + 1).array());
    }

    public void beginFlush() {
        if (flush == null) flush = backend.beginFlush(() -> true);
    }

    public void endFlush() {
        if (flush != null) flush.run();
        flush = null;
    }

    public void flush() {
        endFlush();
        beginFlush();
        endFlush();
    }

    /** Runs one step of a pending compaction, and returns the run if this step finished it. */
    public @Nullable PhysicalCompaction compactSome(int records) {
        var run = store.compactor().nextRunnable();
        return run == null || run.step(records) ? null : run;
    }

    public void compactAll() {
        flush();
        for (var run = store.compactor().nextRunnable();
                run != null;
                run = store.compactor().nextRunnable()) {
            while (run.step(3)) {}
        }
    }

    /** Loses the buffer, opens again, and applies the rest of the log. */
    public void crash() {
        flush = null;
        delegate = reopen.apply(delegate);
        backend = new BufferedBackend(delegate, failpoints);
        store = load();
        var index = backend.get(Bucket.META, INDEX);
        int applied = index == null ? 0 : Math.toIntExact(ByteBuffer.wrap(index).getLong());
        for (int at = applied; at < log.size(); at++) replay(at);
    }

    public void close() {
        backend.close();
    }

    public int hash(long atRevision) {
        var result = store.hashKv(atRevision);
        assertEquals(null, result.error());
        return result.hash();
    }
}
