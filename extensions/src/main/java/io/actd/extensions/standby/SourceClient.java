package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses among the members of the source. Thread-safe.
 *
 * @param preferred the position of the member that is tried first
 * @param executor completes the stages of all calls
 */
record SourceClient(
        SourceTransport transport, List<URI> endpoints, SourceLogin login, AtomicInteger preferred, Executor executor) {
    static SourceClient of(SourceTransport transport, List<URI> endpoints, SourceLogin login, Executor executor) {
        return new SourceClient(transport, endpoints, login, new AtomicInteger(), executor);
    }

    SourceClient completingOn(Executor other) {
        return new SourceClient(transport, endpoints, login, preferred, other);
    }

    List<SourceMember> members() {
        StandbyException.throwIf(endpoints.isEmpty(), "this member runs without --standby-of");
        return endpoints.stream().map(this::member).toList();
    }

    SourceMember member(URI url) {
        return new SourceMember(transport, url, login, executor);
    }

    /** Returns the member that has worked so far. */
    SourceMember preferredMember() {
        return members().get(preferred.get());
    }

    /** Prefers the next member, unless another caller has already moved on from this one. */
    void avoid(SourceMember failed) {
        int position = endpoints.indexOf(failed.url());
        preferred.compareAndSet(position, (position + 1) % endpoints.size());
    }

    /**
     * Runs calls that may be repeated. It tries each member, and the first twice, whose connection may have died. If
     * all fail, a member that rejects the standby is reported, because it shows that the source still works.
     */
    <T> CompletionStage<T> onAnyMember(Function<SourceMember, CompletionStage<T>> calls) {
        return Stages.start(() -> tryFrom(preferred.get(), endpoints.size(), null, calls));
    }

    private <T> CompletionStage<T> tryFrom(
            int position,
            int retries,
            @Nullable SourceException rejection,
            Function<SourceMember, CompletionStage<T>> calls) {
        var member = members().get(position);
        return Stages.recover(calls.apply(member), SourceException.class, failure -> {
            if (failure.rejectsUser()) throw failure;
            avoid(member);
            var strongest = failure.kind() == SourceFailure.REJECTED ? failure : rejection;
            if (retries == 0) throw Objects.requireNonNullElse(strongest, failure);
            return tryFrom((position + 1) % endpoints.size(), retries - 1, strongest, calls);
        });
    }

    /**
     * Returns the followers, then the leader, and then the members that have not responded. Heavy work is done in that
     * order, because it delays the writes of the member that does it.
     */
    CompletionStage<List<SourceMember>> followersFirst() {
        return sortByRole(members());
    }

    /**
     * Like {@link #followersFirst}, but begins with the follower that is least likely to serve the watch or forwarded
     * writes. Both would wait while that member computes a hash.
     */
    CompletionStage<List<SourceMember>> lastFollowerFirst() {
        return sortByRole(members().reversed());
    }

    private static CompletionStage<List<SourceMember>> sortByRole(List<SourceMember> members) {
        record Ranked(SourceMember member, SourceMember.Role role) {}
        if (members.size() == 1) return Stages.of(members);
        var roles = members.stream().map(member -> member.role().thenApply(role -> new Ranked(member, role)));
        return Stages.all(roles.toList()).thenApply(ranked -> ranked.stream()
                .sorted(Comparator.comparing(Ranked::role))
                .map(Ranked::member)
                .toList());
    }
}
