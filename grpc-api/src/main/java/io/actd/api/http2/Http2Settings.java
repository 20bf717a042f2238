package io.actd.api.http2;

import io.actd.api.limit.ClientLimits;
import io.actd.environment.Memory;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.Materializer;

/**
 * What all HTTP/2 connections of a port share.
 *
 * @param handler answers a request; must not block, throw or fail
 * @param maxStreams open calls of one connection
 * @param idleFramesPerSecond frames of one connection that carry no request, such as pings and resets
 * @param pingInterval silence after which a connection with open calls is pinged; zero for never
 * @param pingTimeout further silence after which that connection is ended
 * @param patience after which a part of a streamed response that the client has not taken counts as waiting bytes
 * @param memory for the bytes that wait in the connections
 */
public record Http2Settings(
        Function<HttpRequest, CompletionStage<HttpResponse>> handler,
        int maxStreams,
        int idleFramesPerSecond,
        Duration pingInterval,
        Duration pingTimeout,
        Duration patience,
        Memory.Share memory,
        ClientLimits limits,
        Materializer materializer) {}
