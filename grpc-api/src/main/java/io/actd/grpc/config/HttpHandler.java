package io.actd.grpc.config;

import io.actd.protocol.ExtensionApi;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/**
 * Serves some paths of the client ports. The checks of the host and the origin have passed before it sees a request.
 * Thread-safe.
 */
@ExtensionApi
public interface HttpHandler {
    /**
     * Returns whether this handler serves a path. The path is as the client wrote it, with its query, and is not
     * normalized.
     */
    boolean serves(String method, String target);

    /**
     * Returns whether a member that has started without a quorum serves this request. It closes the connection of any
     * other.
     *
     * @param path as the client wrote it, without the query
     * @param accept the value of the Accept header; empty if there is none
     */
    default boolean servesWithoutQuorum(String path, String accept) {
        return false;
    }

    /**
     * Returns whether the handler acts on behalf of a user. The rules of the JSON gateway for client certificates then
     * apply to it.
     */
    boolean authenticates();

    /**
     * Serves a request, and consumes or discards its body. The stage never fails, because errors become HTTP responses.
     */
    CompletionStage<HttpResponse> handle(HttpRequest request);

    /** Called once, when the ports with these URLs have begun to serve the handler. */
    default void onListening(List<String> urls) {}
}
