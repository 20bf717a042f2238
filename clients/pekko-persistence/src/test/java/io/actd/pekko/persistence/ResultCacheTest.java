package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Bytes;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ResultCacheTest {
    private final ResultCache cache = new ResultCache();
    private final ResultCache.Value megabyte = new ResultCache.Value(Bytes.of("v".repeat(1_000_000)), 1);

    @Test
    void manyValues_keepsAtMostFourMebibytes() {
        var keys = IntStream.range(0, 20).mapToObj(String::valueOf).toList();
        keys.forEach(key -> cache.put(key, megabyte));
        assertEquals(4, keys.stream().filter(key -> cache.get(key).isPresent()).count());
    }

    @Test
    void contendedKey_isNotCachedUntilItIsRemoved() {
        cache.put("k", megabyte);
        cache.markContended("k");
        cache.put("k", megabyte);
        assertTrue(cache.get("k").isEmpty());
        cache.remove("k");
        cache.put("k", megabyte);
        assertTrue(cache.get("k").isPresent());
    }
}
