package io.actd.bench;

import com.google.common.io.Resources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Injects the faults of one member. */
record FaultInjector(Path directory) {
    private static final String THROTTLE = "while kill -STOP $0; do sleep 0.29; kill -CONT $0; sleep 0.008; done";

    /** Compiles the library that can make a store hang, and returns a command line that preloads it. */
    List<String> preloading(String launcher) throws IOException, InterruptedException {
        var source = Files.write(
                directory.resolve("faulty-disk.c"), Resources.toByteArray(Resources.getResource("faulty-disk.c")));
        var library = directory.resolve("faulty-disk.so");
        if (start("cc", "-shared", "-fPIC", "-o", library.toString(), source.toString())
                        .waitFor()
                != 0) throw new IOException("cannot compile " + source);
        return List.of("env", "LD_PRELOAD=" + library, "HANGING_DIRECTORY=" + link(), launcher);
    }

    private Path link() {
        return directory.resolve("hanging");
    }

    /** Begins a fault, which lasts until the result is closed. */
    AutoCloseable inject(Fault.Kind kind, Cluster cluster, int member) throws IOException {
        var process = cluster.process(member);
        return switch (kind) {
            case DEAD -> {
                process.kill9();
                yield process::relaunch;
            }
            case SILENT -> {
                process.pause();
                yield process::resume;
            }
            case SLOW -> {
                var throttle = start("sh", "-c", THROTTLE, String.valueOf(process.pid()));
                yield () -> {
                    stop(throttle);
                    process.resume();
                };
            }
            case HANGING -> hangStore((GrpcCluster) cluster, member);
            case BURST, LARGE_PUT, LEARNER -> throw new IllegalArgumentException(kind + " is a fault of the network");
        };
    }

    private AutoCloseable hangStore(GrpcCluster cluster, int member) throws IOException {
        var store = cluster.server()
                .dataDir(cluster.port(member))
                .resolve("member/snap")
                .toRealPath();
        if (!cluster.name().equals("etcd")) {
            Files.createSymbolicLink(link(), store);
            return () -> Files.delete(link());
        }
        // etcd loads no library. strace does not suit actd, because it selects only files whose names are known.
        var strace = start(
                "strace",
                "-fqq",
                "--output=/dev/null",
                "--attach=" + cluster.process(member).pid(),
                "--trace-path=" + store.resolve("db"),
                "--trace=fsync,fdatasync",
                "--inject=fsync,fdatasync:delay_enter=600s");
        return () -> stop(strace);
    }

    private static Process start(String... command) throws IOException {
        return new ProcessBuilder(command).inheritIO().start();
    }

    private static void stop(Process injector) throws IOException, InterruptedException {
        if (!injector.isAlive()) throw new IOException("the fault ended early with exit code " + injector.exitValue());
        injector.destroyForcibly().waitFor();
    }
}
