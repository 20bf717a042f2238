package io.actd.grpc.http;

import java.lang.management.ManagementFactory;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** {@code /debug/vars}: memory statistics in the format of Go's {@code expvar}, which tools read. */
final class DebugVarsEndpoint {
    private DebugVarsEndpoint() {}

    static HttpResponse get() {
        var memory = ManagementFactory.getMemoryMXBean();
        var heap = memory.getHeapMemoryUsage();
        long collections = 0;
        long pauseMillis = 0;
        for (var collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            collections += collector.getCollectionCount();
            pauseMillis += collector.getCollectionTime();
        }
        return HttpResponses.json(
                HttpResponses.JSON_UTF8,
                "{\"memstats\":{\"Alloc\":%d,\"HeapAlloc\":%d,\"HeapSys\":%d,\"Sys\":%d,\"NumGC\":%d,\"PauseTotalNs\":%d}}\n"
                        .formatted(
                                heap.getUsed(),
                                heap.getUsed(),
                                heap.getCommitted(),
                                heap.getCommitted()
                                        + memory.getNonHeapMemoryUsage().getCommitted(),
                                collections,
                                pauseMillis * 1_000_000));
    }
}
