package io.actd.raft;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.ToLongFunction;

/** Lets a test change single settings of a {@link RaftConfig}. */
final class RaftConfigBuilder {
    /** The command that only the leader may commit. */
    static final String UNANNOUNCED = "revoke";

    private final long self;
    private int electionTicks = 10;
    private boolean preVote = true;
    private boolean checkQuorum = true;
    private int maxInflightMessages = 512;
    private long maxInflightBytes = 8 << 20;
    private int maxMessageBytes = 1 << 20;
    private long maxUncommittedBytes = 1 << 28;
    private long maxLogBytes = Long.MAX_VALUE;
    private ToLongFunction<Payload> removedMember = change -> 0;

    RaftConfigBuilder(long self) {
        this.self = self;
    }

    RaftConfigBuilder electionTicks(int value) {
        electionTicks = value;
        return this;
    }

    RaftConfigBuilder preVote(boolean value) {
        preVote = value;
        return this;
    }

    RaftConfigBuilder checkQuorum(boolean value) {
        checkQuorum = value;
        return this;
    }

    RaftConfigBuilder maxInflightMessages(int value) {
        maxInflightMessages = value;
        return this;
    }

    RaftConfigBuilder maxInflightBytes(long value) {
        maxInflightBytes = value;
        return this;
    }

    RaftConfigBuilder maxMessageBytes(int value) {
        maxMessageBytes = value;
        return this;
    }

    RaftConfigBuilder maxUncommittedBytes(long value) {
        maxUncommittedBytes = value;
        return this;
    }

    RaftConfigBuilder maxLogBytes(long value) {
        maxLogBytes = value;
        return this;
    }

    RaftConfigBuilder removedMember(ToLongFunction<Payload> value) {
        removedMember = value;
        return this;
    }

    RaftConfig build() {
        return new RaftConfig(
                self,
                electionTicks,
                preVote,
                checkQuorum,
                maxInflightMessages,
                maxInflightBytes,
                maxMessageBytes,
                maxUncommittedBytes,
                maxLogBytes,
                removedMember,
                /* mayAnnounce= */ payload ->
                        !Arrays.equals(payload.bytes(), UNANNOUNCED.getBytes(StandardCharsets.UTF_8)));
    }
}
