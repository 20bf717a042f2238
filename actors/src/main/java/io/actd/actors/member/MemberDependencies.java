package io.actd.actors.member;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.peer.PeerNetwork;
import io.actd.persistence.environment.Environment;

/**
 * The environment, storage, network, metrics and extensions that a member uses.
 *
 * @param network connects it to the other members
 */
public record MemberDependencies(
        Environment environment,
        StorageSettings storage,
        PeerNetwork network,
        MemberMetrics metrics,
        MemberExtensions extensions) {}
