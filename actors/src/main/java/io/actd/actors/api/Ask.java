package io.actd.actors.api;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.japi.function.Function;
import scala.concurrent.ExecutionContext;
import scala.jdk.javaapi.FutureConverters;

/** Pekko's ask pattern without the JDK's common pool, on which Pekko's own stages run all their callbacks. */
public final class Ask {
    private Ask() {}

    /** Sends the request. The result completes on the replying thread, or fails with a {@code TimeoutException}. */
    public static <M, R> CompletableFuture<R> ask(
            ActorRef<M> actor, Function<ActorRef<R>, M> request, Duration timeout, Scheduler scheduler) {
        var result = new CompletableFuture<R>();
        FutureConverters.asScala(AskPattern.ask(actor, request, timeout, scheduler))
                .onComplete(
                        reply -> reply.fold(result::completeExceptionally, result::complete),
                        ExecutionContext.fromExecutor(Runnable::run));
        return result;
    }
}
