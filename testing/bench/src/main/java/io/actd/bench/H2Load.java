package io.actd.bench;

import com.google.protobuf.Message;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Sends the same unary request repeatedly with nghttp2's {@code h2load}, which leaves most of the CPU to the server.
 *
 * <p>{@code h2load} checks only the HTTP status, so this class also checks that the store's revision has grown by one
 * for each write.
 *
 * @param request a Put or a Range
 * @param connections the number of connections to the leader
 * @param streams the number of requests in flight on each connection
 */
record H2Load(String name, Message request, int connections, int streams) {
    private static final Pattern DONE = Pattern.compile("(\\d+) done, (\\d+) succeeded, (\\d+) failed");

    /** {@code h2load} writes a line for each request. These writes must not compete for the servers' disk. */
    private static final Path SHARED_MEMORY = Path.of("/dev/shm");

    /** Returns the microseconds of each successful response, and deletes the log. */
    private static long[] latencies(Path log) throws IOException {
        try (var lines = Files.lines(log)) {
            return lines.map(line -> line.split("\t", -1))
                    .filter(fields -> fields[1].equals("200"))
                    .mapToLong(fields -> Long.parseLong(fields[2]))
                    .toArray();
        } finally {
            Files.delete(log);
        }
    }

    private String grpcPath() {
        return "/"
                + (request instanceof PutRequest ? KVGrpc.getPutMethod() : KVGrpc.getRangeMethod()).getFullMethodName();
    }

    /** The request with gRPC's message prefix: the compression flag (off) and the length. */
    private byte[] grpcBody() {
        var bytes = request.toByteArray();
        return ByteBuffer.allocate(5 + bytes.length)
                .put((byte) 0)
                .putInt(bytes.length)
                .put(bytes)
                .array();
    }

    /** Sends requests for this long, and returns their results. */
    Sample run(ServerUnderTest target, int seconds) throws IOException, InterruptedException {
        var dir = target.newDirectory();
        var body = Files.write(dir.resolve("request"), grpcBody());
        var log = Files.createTempFile(Files.isDirectory(SHARED_MEMORY) ? SHARED_MEMORY : dir, "h2load", ".log");
        var usage = target.usage();
        long revisionBefore = Workloads.advanceRevision(target);
        var load = new ProcessBuilder(
                        "h2load",
                        "-D" + seconds,
                        "-c" + connections,
                        "-m" + streams,
                        "-t1",
                        "-d" + body,
                        "--log-file=" + log,
                        "-Hcontent-type: application/grpc",
                        "-Hte: trailers",
                        target.url(target.leaderPort()) + grpcPath())
                .redirectErrorStream(true)
                .start();
        var output = new String(load.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (!load.waitFor(60, TimeUnit.SECONDS)) load.destroyForcibly();
        var micros = latencies(log);
        var done = DONE.matcher(output);
        if (!done.find()) throw new IOException("h2load said: " + output);
        long succeeded = Long.parseLong(done.group(2));
        long failed = Long.parseLong(done.group(3));
        var used = usage.totals();
        if (request instanceof PutRequest) {
            // The revision may have grown by more, because the last requests may have been applied after h2load stopped
            // waiting.
            failed += Math.max(0, succeeded - (Workloads.advanceRevision(target) - 1 - revisionBefore));
            Workloads.compact(target); // or the server with the longer warm-up would have more history
        }
        return Sample.of(micros, seconds, used, failed);
    }
}
