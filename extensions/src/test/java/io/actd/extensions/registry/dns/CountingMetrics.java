package io.actd.extensions.registry.dns;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;

/** Counts responses by their code, and skipped keys by their reason. */
public final class CountingMetrics implements DnsMetrics {
    public final Multiset<String> counts = ConcurrentHashMultiset.create();

    @Override
    public void responded(String rcode, boolean truncated) {
        counts.add(rcode);
    }

    @Override
    public void dropped() {
        counts.add("dropped");
    }

    @Override
    public void skipped(String reason) {
        counts.add(reason);
    }
}
