package io.actd.statemachine.cluster;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.Member;
import io.actd.protocol.wal.ConfChange;

/**
 * A conf change that an extension has decided on, and that only its {@link ConfChangeRules} can accept.
 *
 * @param type {@code AddNode} promotes a learner, and {@code RemoveNode} removes a member. {@code AddLearnerNode}
 *     demotes a voter, or adds a learner whose ID is that of its disk.
 * @param member only a new member needs more than its ID
 * @param replaces the member that is removed in the same step as a learner is added; 0 if none
 * @param details for the extension; the core does not read them
 */
public record AutomaticChange(ConfChange.Type type, Member member, long replaces, ByteString details) {}
