package io.actd.junit5;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/** A member in a JVM of its own. {@code io.actd.junit5.server.ServerMain} runs there, and describes the commands. */
final class ActdProcess extends ServerProcess {
    private static final int RESPONSE_TIMEOUT_MILLIS = 120_000;

    private record Status(String url, boolean leader, long appliedIndex, String administrativeState) {}

    private final Socket control;
    private Status lastStatus;

    /** Returns when the member serves clients. */
    static ActdProcess start(String classPath, Map<String, String> flags, LongConsumer onLaunch) throws IOException {
        try (var listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            listener.setSoTimeout(RESPONSE_TIMEOUT_MILLIS);
            return new ActdProcess(classPath, flags, listener, onLaunch);
        }
    }

    private ActdProcess(String classPath, Map<String, String> flags, ServerSocket listener, LongConsumer onLaunch) {
        super(program(classPath, flags, listener.getLocalPort()), Processes.NO_INHERITED_OPTIONS, flags, onLaunch);
        try {
            control = listener.accept();
            control.setSoTimeout(RESPONSE_TIMEOUT_MILLIS);
        } catch (IOException e) {
            throw abort("did not connect to the test", e);
        }
        lastStatus = call("status");
    }

    private static List<String> program(String classPath, Map<String, String> flags, int controlPort) {
        var command = Processes.java(requireNonNull(ServerProcess.logFile(flags).getParent()));
        command.addAll(List.of("-Xms64m", "-XX:+UseSerialGC", "-Dactd.log=" + System.getProperty("actd.log", "INFO")));
        command.addAll(List.of("-cp", classPath, "io.actd.junit5.server.ServerMain", String.valueOf(controlPort)));
        return command;
    }

    private Status call(String command) {
        try {
            control.getOutputStream().write((command + "\n").getBytes(UTF_8));
            var in = new DataInputStream(control.getInputStream());
            return new Status(
                    in.readUTF(), in.readBoolean(), in.readLong(), new String(in.readNBytes(in.readInt()), UTF_8));
        } catch (IOException e) {
            throw abort("did not respond to the command '" + command + "'", e);
        }
    }

    /** The current status, or the last one of a paused or dead process. */
    private Status status() {
        if (canRespond()) lastStatus = call("status");
        return lastStatus;
    }

    @Override
    public String url() {
        return lastStatus.url();
    }

    @Override
    public boolean isLeader() {
        return status().leader();
    }

    @Override
    public long appliedIndex() {
        return status().appliedIndex();
    }

    @Override
    public String administrativeState() {
        return status().administrativeState();
    }

    @Override
    public void setPartitioned(boolean partitioned) {
        throw new UnsupportedOperationException("the links of a process are cut in the network");
    }

    @Override
    public void setPaused(boolean paused) {
        if (paused) lastStatus = status();
        super.setPaused(paused);
    }

    @Override
    public void advanceClock(Duration time) {
        if (!canRespond()) throw new IllegalStateException("cannot advance the clock of a paused or dead process");
        lastStatus = call("advance " + time.toNanos());
    }

    @Override
    public void close() {
        super.close();
        try {
            control.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
