package io.actd.extensions.registry.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FairSharesTest {
    private final Tenants tenants = new Tenants(Stream.of("/health/checks/c/", "/s/a/", "/s/a/b/")
            .map(ByteString::copyFromUtf8)
            .toList());

    @ParameterizedTest
    @ValueSource(strings = {"a a/b a/b0 c x", "x c a/b0 a/b a", "c a/b x a a/b0"})
    void everybodyWantsAll_sharesDoNotDependOnTheOrder(String services) {
        var shares = new FairShares();
        var kept = new HashMap<String, Integer>();
        int added = 0;
        for (var service : services.split(" ")) {
            for (int i = 0; i < 120; i++) {
                var id = ByteString.copyFromUtf8(service + "/" + i);
                var tenant = tenants.of(ByteString.copyFromUtf8("/s/"), id);
                shares.add(tenant, id, 1, 0);
                kept.merge(tenant.toStringUtf8(), 1, Integer::sum);
                if (++added <= 120) continue;
                var dropped = shares.nextToDrop(120);
                shares.remove(dropped.key());
                kept.merge(dropped.tenant().toStringUtf8(), -1, Integer::sum);
            }
        }

        assertEquals(Map.of("", 90, "/s/a/", 10, "/s/a/b/", 10, "/health/checks/c/", 10), kept);
    }
}
