package io.actd.bench;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Sends the same unary request repeatedly with nghttp2's {@code h2load}, which leaves most of the CPU to the server.
 *
 * <p>{@code h2load} checks only the HTTP status, so this class also checks that the store's revision has grown by one
 * for each write.
 *
 * @param request a Put or a Range
 * @param json whether to use the JSON gateway, which speaks only HTTP/1.1, so each stream gets its own connection
 * @param connections the number of connections, spread over the members
 * @param streams the number of requests in flight on each connection
 * @param perSecond requests per second; 0 for as many as possible. At a fixed rate, latencies of the first second are
 *     excluded, because they include connection setup
 */
record H2Load(
        String name,
        Message request,
        boolean json,
        ServerUnderTest.Members members,
        int connections,
        int streams,
        int perSecond)
        implements Workload {
    private static final Pattern DONE = Pattern.compile("(\\d+) done, (\\d+) succeeded, (\\d+) failed");

    /** {@code h2load} writes a line for each request. These writes must not compete for the servers' disk. */
    private static final Path SHARED_MEMORY = Path.of("/dev/shm");

    static H2Load grpc(String name, Message request, ServerUnderTest.Members members, int connections, int streams) {
        return new H2Load(name, request, false, members, connections, streams, 0);
    }

    static H2Load json(String name, Message request, int connections, int streams) {
        return new H2Load(name, request, true, ServerUnderTest.Members.LEADER, connections, streams, 0);
    }

    H2Load atRate(int requestsPerSecond) {
        return new H2Load(name, request, json, members, connections, streams, requestsPerSecond);
    }

    private boolean isReadOnly() {
        return request instanceof RangeRequest;
    }

    private record ResponseTiming(long sentMicros, long latencyMicros) {}

    private static List<ResponseTiming> responses(Path log) throws IOException {
        try (var lines = Files.lines(log)) {
            return lines.map(line -> line.split("\t", -1))
                    .filter(fields -> fields[1].equals("200"))
                    .map(fields -> new ResponseTiming(Long.parseLong(fields[0]), Long.parseLong(fields[2])))
                    .toList();
        } finally {
            Files.delete(log);
        }
    }

    private String grpcPath() {
        return "/" + (isReadOnly() ? KVGrpc.getRangeMethod() : KVGrpc.getPutMethod()).getFullMethodName();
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

    private String jsonPath() {
        return isReadOnly() ? "/v3/kv/range" : "/v3/kv/put";
    }

    /** The request has only fields of the type bytes. */
    private byte[] jsonBody() {
        var object = new StringJoiner(",", "{", "}");
        request.getAllFields()
                .forEach((field, value) -> object.add("\"%s\":\"%s\""
                        .formatted(
                                field.getName(),
                                Base64.getEncoder().encodeToString(((ByteString) value).toByteArray()))));
        return object.toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Sample run(ServerUnderTest target, int seconds) throws IOException, InterruptedException {
        var dir = target.newDirectory();
        var body = Files.write(dir.resolve("request"), json ? jsonBody() : grpcBody());
        var usage = target.usage();
        long revisionBefore = Workloads.advanceRevision(target);
        var ports = target.ports(members);
        var loads = new ArrayList<Process>();
        var logs = new ArrayList<Path>();
        for (int port : ports) {
            logs.add(Files.createTempFile(Files.isDirectory(SHARED_MEMORY) ? SHARED_MEMORY : dir, "h2load", ".log"));
            var command = new ArrayList<>(List.of(
                    "h2load",
                    "-D" + seconds,
                    "-c" + connections * (json ? streams : 1) / ports.size(),
                    "-m" + (json ? 1 : streams),
                    "-t1",
                    "-d" + body,
                    "--log-file=" + logs.getLast()));
            if (!json) command.addAll(List.of("-Hcontent-type: application/grpc", "-Hte: trailers"));
            if (json) command.add("--h1");
            if (perSecond > 0) command.add("--rps=" + perSecond / connections);
            command.add(target.url(port) + (json ? jsonPath() : grpcPath()));
            loads.add(new ProcessBuilder(command).redirectErrorStream(true).start());
        }
        long failed = 0;
        long succeeded = 0;
        var micros = new ArrayList<Long>();
        for (int i = 0; i < loads.size(); i++) {
            var load = loads.get(i);
            var output = new String(load.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!load.waitFor(60, TimeUnit.SECONDS)) load.destroyForcibly();
            var done = DONE.matcher(output);
            if (!done.find()) throw new IOException("h2load said: " + output);
            succeeded += Long.parseLong(done.group(2));
            failed += Long.parseLong(done.group(3));
            var responses = responses(logs.get(i));
            long first = responses.stream()
                    .mapToLong(ResponseTiming::sentMicros)
                    .min()
                    .orElse(0);
            long from = perSecond > 0 ? first + 1_000_000 : first;
            responses.stream()
                    .filter(response -> response.sentMicros >= from)
                    .forEach(response -> micros.add(response.latencyMicros));
        }
        var used = usage.totals();
        if (request instanceof PutRequest) {
            // The revision may have grown by more, because the last requests may have been applied after h2load stopped
            // waiting.
            failed += Math.max(0, succeeded - (Workloads.advanceRevision(target) - 1 - revisionBefore));
            Workloads.compact(target); // or the server with the longer warm-up would have more history
        }
        int measured = perSecond > 0 ? seconds - 1 : seconds;
        return Sample.of(
                micros.stream().mapToLong(Long::longValue).toArray(),
                measured,
                new ResourceUsage.Totals(
                        used.cpuSeconds() * measured / seconds, used.compilerShare(), used.peakResidentMib()),
                failed);
    }
}
