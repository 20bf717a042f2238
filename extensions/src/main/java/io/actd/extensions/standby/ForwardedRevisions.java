package io.actd.extensions.standby;

import com.google.common.collect.EvictingQueue;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.peer.PeerProto.Envelope;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** The latest revisions that the source has created for the calls that this member has forwarded. Thread-safe. */
final class ForwardedRevisions {
    static final int CAPACITY = 20_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Guarded by this. */
    private final Queue<Long> latest = EvictingQueue.create(CAPACITY);

    synchronized void add(long revision) {
        latest.add(revision);
    }

    private synchronized List<Long> after(long revision) {
        return latest.stream().filter(each -> each > revision).toList();
    }

    /** Answers the peers from now on. */
    void serve(MemberApi member) {
        member.queries().serve(Envelope.BodyCase.FORWARDED_REVISIONS_REQUEST, envelope -> {
            var request = envelope.getForwardedRevisionsRequest();
            var response = Envelope.newBuilder();
            response.getForwardedRevisionsResponseBuilder()
                    .setId(request.getId())
                    .addAllRevisions(after(request.getAfterRevision()));
            return Stages.of(response);
        });
    }

    /** Returns the revisions after this one that any member has forwarded, as far as the members respond. */
    CompletionStage<Set<Long>> collect(MemberApi member, long afterRevision) {
        var lists = member.state().members().all().stream()
                .map(each -> each.getID() == member.memberId()
                        ? Stages.of(after(afterRevision))
                        : ask(member, each.getID(), afterRevision))
                .toList();
        return Stages.all(lists).thenApply(all -> {
            var revisions = new HashSet<Long>();
            all.forEach(revisions::addAll);
            return revisions;
        });
    }

    private static CompletionStage<List<Long>> ask(MemberApi member, long peer, long afterRevision) {
        var request = Envelope.newBuilder();
        request.getForwardedRevisionsRequestBuilder()
                .setId(member.nextRequestId())
                .setAfterRevision(afterRevision);
        return member.queries().ask(peer, request.build(), TIMEOUT).thenApply(response -> response.map(
                        envelope -> envelope.getForwardedRevisionsResponse().getRevisionsList())
                .orElse(List.of()));
    }
}
