package io.actd.actors.member;

import io.actd.actors.Member;
import io.actd.actors.api.ServiceStatus.Phase;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Lets a test await the reports of a member. */
public final class MemberReports implements Consumer<Member.Report> {
    public final CompletableFuture<MemberApi> opened = new CompletableFuture<>();

    /** Completes when the member serves, or fails with the cause of its exit. */
    public final CompletableFuture<MemberApi> ready = new CompletableFuture<>();

    public final CompletableFuture<Member.Exited> exited = new CompletableFuture<>();

    @Override
    public void accept(Member.Report report) {
        if (report instanceof Member.Opened member) opened.complete(member.api());
        if (report instanceof Member.StatusChanged(var status) && status.phase() == Phase.SERVING) {
            ready.complete(opened.join());
        }
        if (!(report instanceof Member.Exited last)) return;
        if (last.cause() != null) ready.completeExceptionally(last.cause());
        exited.complete(last);
    }
}
