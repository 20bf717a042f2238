package io.actd.actors.maintenance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.actd.actors.lease.SingleMemberLog;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.actors.member.MemberConfigBuilder;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.PutRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.pekko.actor.testkit.typed.Effect;
import org.apache.pekko.actor.testkit.typed.javadsl.BehaviorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Spec C-7, OP-93. The test plays the timer. */
class AutoCompactorTest {
    private final SingleMemberLog member = new SingleMemberLog();

    @AfterEach
    void close() {
        member.close();
    }

    /** A compactor and its timer. */
    private final class Running {
        private final BehaviorTestKit<AutoCompactor.Command> compactor;
        private final AutoCompactor.Command tick;

        Running(AutoCompaction mode, Duration interval) {
            compactor = BehaviorTestKit.create(AutoCompactor.create(member, config(mode), environment()));
            @SuppressWarnings("unchecked")
            var timer = (Effect.TimerScheduled<AutoCompactor.Command>)
                    compactor.expectEffectClass(Effect.TimerScheduled.class);
            assertEquals(interval, timer.duration());
            tick = timer.msg();
            tell(tick); // takes the first sample
        }

        Running leading() {
            member.lead(2);
            return this;
        }

        void tell(AutoCompactor.Command message) {
            compactor.run(message);
            while (compactor.selfInbox().hasMessages()) {
                compactor.run(compactor.selfInbox().receiveMessage());
            }
        }

        /** Runs so many ticks, with so many writes before each. Returns the revisions compacted to. */
        List<Long> ticks(int ticks, int writes) {
            for (int i = 0; i < ticks; i++) {
                puts(writes);
                tell(tick);
            }
            var revisions = new ArrayList<Long>();
            for (var request : member.takeProposed()) {
                if (request.hasCompaction()) {
                    revisions.add(request.getCompaction().getRevision());
                }
            }
            return revisions;
        }
    }

    private static Environment environment() {
        return new Environment(Clock.system(), SingleMemberLog.noDisk(), new SplittableRandom(1), new Failpoints());
    }

    private static MemberConfig config(AutoCompaction mode) {
        return new MemberConfigBuilder(Member.getDefaultInstance(), 9, Path.of("none"))
                .quotaBytes(0)
                .maxRequestBytes(1 << 20)
                .autoCompaction(mode)
                .build();
    }

    private void puts(int count) {
        for (int i = 0; i < count; i++) {
            var put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
            member.run(InternalRaftRequest.newBuilder().setPut(put));
        }
    }

    @Test
    void revisionMode_keepsRetainedRevisions() {
        var compactor = new Running(new AutoCompaction.Revisions(100), Duration.ofMinutes(5)).leading();
        assertEquals(List.of(), compactor.ticks(1, 99)); // revision 100: nothing to do
        assertEquals(List.of(50L), compactor.ticks(1, 50));
        assertEquals(List.of(), compactor.ticks(1, 0)); // the same revision as last time
        assertEquals(List.of(60L), compactor.ticks(1, 10));
        assertEquals(60, member.state().store().compactedRevision());
    }

    @Test
    void follower_proposesNothing() {
        var compactor = new Running(new AutoCompaction.Revisions(10), Duration.ofMinutes(5));
        assertEquals(List.of(), compactor.ticks(3, 50));
        member.lead(2);
        assertEquals(List.of(191L), compactor.ticks(1, 50));
        member.follow(3, 3);
        assertEquals(List.of(), compactor.ticks(3, 50));
    }

    @Test
    void periodicMode_compactsHourlyToOneRetentionAgo() {
        var compactor = new Running(new AutoCompaction.Periodic(Duration.ofHours(2)), Duration.ofMinutes(6)).leading();
        // Revision 1, 11, 21 … at the ticks.
        assertEquals(List.of(), compactor.ticks(19, 10));
        assertEquals(List.of(1L), compactor.ticks(1, 10)); // after one retention
        assertEquals(List.of(), compactor.ticks(9, 10));
        assertEquals(List.of(101L), compactor.ticks(1, 10)); // an hour later
        assertEquals(List.of(201L), compactor.ticks(10, 10));
    }

    @Test
    void followerBecomesLeader_compactsFromEarlierSamples() {
        var compactor = new Running(new AutoCompaction.Periodic(Duration.ofHours(1)), Duration.ofMinutes(6));
        assertEquals(List.of(), compactor.ticks(30, 10));
        compactor.leading();
        assertEquals(List.of(211L), compactor.ticks(1, 10));
    }

    @Test
    void shortPeriod_runsEachPeriod() {
        var compactor =
                new Running(new AutoCompaction.Periodic(Duration.ofMinutes(30)), Duration.ofMinutes(3)).leading();
        assertEquals(List.of(1L, 101L), compactor.ticks(20, 10));
    }

    @Test
    void failedPeriodicCompaction_isTriedAtTheNextSample() {
        var compactor = new Running(new AutoCompaction.Periodic(Duration.ofHours(1)), Duration.ofMinutes(6)).leading();
        compactor.ticks(9, 10);
        member.rejectProposals(EtcdError.TIMEOUT);
        assertEquals(List.of(1L), compactor.ticks(1, 10));
        assertEquals(List.of(11L), compactor.ticks(1, 10));
        member.rejectProposals(null);
        assertEquals(List.of(21L), compactor.ticks(1, 10));
        assertEquals(List.of(), compactor.ticks(9, 10));
    }

    @Test
    void idleStore_isNotCompactedTwice() {
        var compactor = new Running(new AutoCompaction.Periodic(Duration.ofHours(1)), Duration.ofMinutes(6)).leading();
        puts(5);
        assertEquals(List.of(1L, 6L), compactor.ticks(60, 0));
    }

    @Test
    void off_hasNoTimer() {
        var compactor = BehaviorTestKit.create(
                AutoCompactor.create(member, config(AutoCompaction.Off.INSTANCE), environment()));
        assertFalse(compactor.hasEffects());
    }
}
