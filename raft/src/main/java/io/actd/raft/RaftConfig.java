package io.actd.raft;

import java.util.function.ToLongFunction;

/**
 * Settings of the Raft core for one member.
 *
 * @param self this member's id, not 0
 * @param electionTicks base election timeout in ticks, above {@code heartbeatTicks}; the actual timeout is drawn from
 *     [electionTicks, 1.7 × electionTicks)
 * @param heartbeatTicks ticks between heartbeats, at least 1
 * @param preVote whether to run a pre-vote before each election (thesis §9.6)
 * @param checkQuorum whether a leader steps down after an election timeout without contact to a majority (thesis §6.2)
 * @param maxInflightMessages limit on unacknowledged appends per peer
 * @param maxInflightBytes limit on unacknowledged entry bytes per voter, and for all learners together
 * @param maxMessageBytes limit on entry bytes per append; a single entry may exceed it
 * @param maxUncommittedBytes limit on entry bytes that a leader accepts beyond the commit index
 * @param maxLogBytes limit on entry bytes in memory. Above it a leader accepts no proposals and a follower no entries:
 *     entries must stay in the log until they are durable in the store, which may be slow
 * @param removedMember returns the id of the member that a conf change removes from the group, 0 if none
 */
public record RaftConfig(
        long self,
        int electionTicks,
        int heartbeatTicks,
        boolean preVote,
        boolean checkQuorum,
        int maxInflightMessages,
        long maxInflightBytes,
        int maxMessageBytes,
        long maxUncommittedBytes,
        long maxLogBytes,
        ToLongFunction<Payload> removedMember) {
    public RaftConfig {
        if (self == 0) throw new IllegalArgumentException("member id must not be 0");
        if (heartbeatTicks < 1) throw new IllegalArgumentException("heartbeatTicks must be >= 1");
        if (electionTicks <= heartbeatTicks)
            throw new IllegalArgumentException("electionTicks must exceed heartbeatTicks");
    }

    /** Returns the default settings for member {@code self}. */
    public static RaftConfig of(long self) {
        return builder(self).build();
    }

    /** Returns a builder for member {@code self}, initialized with the defaults. */
    public static Builder builder(long self) {
        return new Builder(self);
    }

    /** Builds a {@link RaftConfig}. The defaults for timing, pre-vote and check-quorum are etcd's. */
    public static final class Builder {
        private final long self;
        private int electionTicks = 10;
        private int heartbeatTicks = 1;
        private boolean preVote = true;
        private boolean checkQuorum = true;
        private int maxInflightMessages = 512;
        private long maxInflightBytes = 8 << 20;
        private int maxMessageBytes = 1 << 20;
        private long maxUncommittedBytes = 1 << 28;
        private long maxLogBytes = Long.MAX_VALUE;
        private ToLongFunction<Payload> removedMember = change -> 0;

        private Builder(long self) {
            this.self = self;
        }

        /** Sets {@link RaftConfig#electionTicks()}; the default is 10 ticks. */
        public Builder electionTicks(int value) {
            electionTicks = value;
            return this;
        }

        /** Sets {@link RaftConfig#heartbeatTicks()}; the default is 1 tick. */
        public Builder heartbeatTicks(int value) {
            heartbeatTicks = value;
            return this;
        }

        /** Sets {@link RaftConfig#preVote()}; the default is true. */
        public Builder preVote(boolean value) {
            preVote = value;
            return this;
        }

        /** Sets {@link RaftConfig#checkQuorum()}; the default is true. */
        public Builder checkQuorum(boolean value) {
            checkQuorum = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxInflightMessages()}; the default is 512. */
        public Builder maxInflightMessages(int value) {
            maxInflightMessages = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxInflightBytes()}; the default is 8 MiB. */
        public Builder maxInflightBytes(long value) {
            maxInflightBytes = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxMessageBytes()}; the default is 1 MiB. */
        public Builder maxMessageBytes(int value) {
            maxMessageBytes = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxUncommittedBytes()}; the default is 256 MiB. */
        public Builder maxUncommittedBytes(long value) {
            maxUncommittedBytes = value;
            return this;
        }

        /** Sets {@link RaftConfig#maxLogBytes()}; the default is unlimited. */
        public Builder maxLogBytes(long value) {
            maxLogBytes = value;
            return this;
        }

        /** Sets {@link RaftConfig#removedMember()}; by default, no change counts as a removal. */
        public Builder removedMember(ToLongFunction<Payload> value) {
            removedMember = value;
            return this;
        }

        /**
         * Returns the settings.
         *
         * @throws IllegalArgumentException if the member id is 0 or the tick counts are out of range
         */
        public RaftConfig build() {
            return new RaftConfig(
                    self,
                    electionTicks,
                    heartbeatTicks,
                    preVote,
                    checkQuorum,
                    maxInflightMessages,
                    maxInflightBytes,
                    maxMessageBytes,
                    maxUncommittedBytes,
                    maxLogBytes,
                    removedMember);
        }
    }
}
