package io.actd.extensions.standby;

import io.actd.extensions.standby.source.SourceException;
import io.actd.protocol.extension.StandbyStatus.SourceFailure;
import java.net.URI;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Why an address of the source may still serve clients.
 *
 * @param isCertain whether a member has served or rejected the standby. Otherwise its failure is unknown
 */
record SignOfLife(URI url, boolean isCertain, String evidence) {
    /** Returns the strongest sign. There is none only if every one of these addresses is unreachable. */
    static CompletionStage<Optional<SignOfLife>> find(SourceClient source, List<URI> addresses) {
        return Stages.all(addresses.stream().map(url -> at(source.member(url))).toList())
                .thenApply(signs ->
                        signs.stream().flatMap(Optional::stream).max(Comparator.comparing(SignOfLife::isCertain)));
    }

    private static CompletionStage<Optional<SignOfLife>> at(SourceMember member) {
        // The first call may use a connection that has died.
        var served = Stages.recover(member.readWithoutLogin(), SourceException.class, failure -> {
                    if (failure.progress() != SourceException.Progress.SENT) throw failure;
                    return member.readWithoutLogin();
                })
                .thenApply(header -> Optional.of(new SignOfLife(member.url(), true, "it serves reads")));
        return Stages.recover(
                served,
                SourceException.class,
                failure -> Stages.of(Optional.of(failure)
                        .filter(each -> each.kind() != SourceFailure.UNREACHABLE)
                        .map(each ->
                                new SignOfLife(member.url(), each.kind() == SourceFailure.REJECTED, each.text()))));
    }
}
