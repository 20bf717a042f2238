package io.actd.multijvm.server;

import io.actd.multijvm.client.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs an external command to completion. */
public final class ExternalCommand {
    /** Longer timeouts for etcdctl: its defaults of five and two seconds are too short on a busy host. */
    private static final Map<String, String> ETCDCTL_TIMEOUTS =
            Map.of("ETCDCTL_COMMAND_TIMEOUT", "20s", "ETCDCTL_DIAL_TIMEOUT", "10s");

    private ExternalCommand() {}

    /** The exit code and the output. */
    public record Result(int exitCode, String out, String err) {
        /** The standard output followed by the error output. */
        public String all() {
            return out + err;
        }
    }

    /** Runs the command with this additional environment and input. Kills it and fails after two minutes. */
    public static Result run(List<String> args, Map<String, String> environment, String input) {
        Path out = temporary();
        Path err = temporary();
        try {
            ProcessBuilder builder =
                    new ProcessBuilder(args).redirectOutput(out.toFile()).redirectError(err.toFile());
            builder.environment().putAll(ETCDCTL_TIMEOUTS);
            builder.environment().putAll(environment);
            Process process = builder.start();
            try (var in = process.getOutputStream()) {
                in.write(input.getBytes(StandardCharsets.UTF_8));
            } catch (IOException endedBeforeReading) {
                process.onExit();
            }
            if (!process.waitFor(Await.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
                throw new AssertionError(args + " did not exit:\n" + Files.readString(out) + Files.readString(err));
            }
            return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        } finally {
            out.toFile().delete();
            err.toFile().delete();
        }
    }

    private static Path temporary() {
        try {
            return Files.createTempFile("actd-e2e-", ".out");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
