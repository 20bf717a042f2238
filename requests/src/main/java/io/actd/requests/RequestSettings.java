package io.actd.requests;

import io.actd.statemachine.operation.Operation.RequestLimits;
import java.time.Duration;
import java.util.List;

/**
 * The operator's settings for requests.
 *
 * @param serverVersion the etcd version that the member reports, e.g. {@code 3.6.0} (spec MT-9)
 * @param electionTimeout the interval of the leader checks behind {@code hasleader} (spec W-29)
 * @param learnerReads whether a learner also serves linearizable ranges, unlike in etcd (spec M-14)
 * @param exemptPrefixes under which keys can be put while the store is full
 */
public record RequestSettings(
        String serverVersion,
        Duration electionTimeout,
        RequestLimits limits,
        boolean learnerReads,
        AuthConfig auth,
        List<String> exemptPrefixes) {}
