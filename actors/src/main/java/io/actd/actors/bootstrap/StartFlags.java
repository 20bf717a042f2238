package io.actd.actors.bootstrap;

import java.time.Duration;
import java.util.List;

/**
 * What the command line tells the {@link StartProtocol}.
 *
 * @param token the value of {@code --initial-cluster-token}
 * @param peerUrls the URLs that this process advertises to its peers
 * @param replaceLostDisks whether this process may replace a member whose disk was lost
 * @param forceNewCluster whether the operator has chosen this member's data over that of any other cluster
 */
public record StartFlags(
        String name,
        String token,
        List<String> peerUrls,
        Duration electionTimeout,
        boolean replaceLostDisks,
        boolean forceNewCluster,
        MembershipMode mode) {}
