package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.JoinMessage.DescribeRequest;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.peer.TcpNetwork;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/** Queries the {@link ClusterInfoService} of a member at one of its peer URLs. Thread-safe. */
public record ClusterInfoClient(TcpNetwork network) {
    private static final Duration DIRECTORY_TIMEOUT = Duration.ofSeconds(10);

    /**
     * Sends one request. The result completes on the network's event loop, and fails if the member is unreachable or
     * does not respond in time.
     *
     * @param subjectId ID of the member that the request is about; 0 if unknown
     */
    public CompletionStage<DescribeResponse> ask(String url, long subjectId, Duration timeout) {
        return ask(url, subjectId, 0, timeout, () -> {});
    }

    /**
     * Like {@link #ask(String, long, Duration)}, and also requests the replacement of that member's lost disk.
     *
     * @param replacement ID of the new disk; 0 for none
     * @param onConnected runs when the socket is open
     */
    public CompletionStage<DescribeResponse> ask(
            String url, long subjectId, long replacement, Duration timeout, Runnable onConnected) {
        var request = ClusterInfoRequest.newBuilder()
                .setAbout(subjectId)
                .setReplacement(replacement)
                .build();
        return network.ask(url, request, timeout, onConnected).thenApply(JoinCodec::decode);
    }

    /** Returns the server side for {@link TcpNetwork#listen}, which forwards requests to this member's directory. */
    public static Function<ClusterInfoRequest, CompletionStage<ClusterInfoResponse>> responder(
            ActorRef<DescribeRequest> directory, ActorSystem<?> system) {
        return request -> AskPattern.<DescribeRequest, DescribeResponse>ask(
                        directory,
                        replyTo -> new DescribeRequest(request.getAbout(), request.getReplacement(), replyTo),
                        DIRECTORY_TIMEOUT,
                        system.scheduler())
                .thenApply(JoinCodec::encode);
    }
}
