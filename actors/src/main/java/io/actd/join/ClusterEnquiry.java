package io.actd.join;

import io.actd.join.JoinMessage.ClusterAnswer;
import io.actd.join.JoinMessage.ClusterQuestion;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/** Asks the {@link ClusterDirectory} of a member by its address. Thread-safe. */
public final class ClusterEnquiry {
    private static final Duration ASK_AGAIN = Duration.ofMillis(100);

    private final ActorSystem<?> system;

    /** @param system must have the same name as the members' actor systems, because the address contains it */
    public ClusterEnquiry(ActorSystem<?> system) {
        this.system = system;
    }

    /**
     * Asks until there is an answer. If none comes in time, the result fails with a {@link TimeoutException}.
     *
     * @param host as the member itself advertises it
     * @param about id of the member the question is about, 0 if unknown
     */
    public CompletionStage<ClusterAnswer> ask(String host, int port, long about, Duration timeout) {
        return ask(host, port, about, 0, timeout);
    }

    /**
     * As {@link #ask(String, int, long, Duration)}.
     *
     * @param replacement disk that is to replace the lost disk of that member; 0: none
     */
    public CompletionStage<ClusterAnswer> ask(String host, int port, long about, long replacement, Duration timeout) {
        var name = host.contains(":") ? "[" + host + "]" : host;
        var path = "pekko://" + system.name() + "@" + name + ":" + port + "/system/" + ClusterDirectory.NAME;
        ActorRef<ClusterQuestion> directory = ActorRefResolver.get(system).resolveActorRef(path);
        var answer = new CompletableFuture<ClusterAnswer>();
        askAgain(directory, about, replacement, timeout, answer);
        return answer.minimalCompletionStage();
    }

    /** Asks repeatedly, because a question can get lost: a process may listen before its {@link ClusterDirectory} exists. */
    private void askAgain(
            ActorRef<ClusterQuestion> directory,
            long about,
            long replacement,
            Duration left,
            CompletableFuture<ClusterAnswer> answer) {
        if (answer.isDone()) return;
        if (left.isNegative() || left.isZero()) {
            answer.completeExceptionally(new TimeoutException());
            return;
        }
        askOnce(directory, about, replacement, left).thenAccept(answer::complete);
        var pause = left.compareTo(ASK_AGAIN) < 0 ? left : ASK_AGAIN;
        Runnable again = () -> askAgain(directory, about, replacement, left.minus(pause), answer);
        system.scheduler().scheduleOnce(pause, again, system.executionContext());
    }

    private CompletionStage<ClusterAnswer> askOnce(
            ActorRef<ClusterQuestion> directory, long about, long replacement, Duration timeout) {
        return AskPattern.<ClusterQuestion, ClusterAnswer>ask(
                directory, replyTo -> new ClusterQuestion(about, replacement, replyTo), timeout, system.scheduler());
    }
}
