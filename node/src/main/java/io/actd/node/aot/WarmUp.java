package io.actd.node.aot;

import io.actd.extensions.Url;
import io.actd.node.config.NodeConfig;
import io.actd.node.log.ScratchThreads;
import io.actd.node.rpc.RpcClient;
import io.actd.node.rpc.RpcException;
import io.actd.node.rpc.TlsOptions;
import io.actd.node.server.HostProcess;
import io.actd.node.server.Node;
import io.actd.node.server.NodeExit;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/**
 * Runs the {@link TrainingWorkload} in the JVM of a restarted member, so that the JIT compiler has optimized the code before clients arrive.
 *
 * <p>The requests go to a scratch cluster of a leader and a follower. These members listen only on Unix domain sockets, in a directory that
 * other users cannot read. They share no state or metrics with the real member. They use TLS and the storage engine as its flags say,
 * because the compiler discards code that meets classes that it has not seen.
 */
public final class WarmUp {
    private static final List<String> NAMES = List.of("1", "2");
    private static final long MIB = 1 << 20;

    /** Each scratch member gets the memory budgets of a heap of this size. */
    private static final long SCRATCH_HEAP_BYTES = 32 * MIB;

    /** The part of the heap that the real member's state must leave. It has no clients yet, so their budgets are unused. */
    private static final long MIN_HEAP_BYTES = 192 * MIB;

    /** The free space above the real member's reserve, at which it would raise an alarm for its whole cluster. */
    private static final long MIN_DISK_BYTES = 512 * MIB;

    /** A host that is short of CPU time can cause an election in the scratch cluster, which fails a round. */
    private static final int MAX_FAILED_ROUNDS = 3;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final NodeConfig real;
    private final HostProcess host;
    private final Path directory;
    private final Queue<Node> started = new ConcurrentLinkedQueue<>();

    private WarmUp(NodeConfig real, HostProcess realHost) {
        this.real = real;
        this.directory = real.warmUpDir();
        this.host = new HostProcess() {
            @Override
            public void onExit(NodeExit exit, String reason) {} // the workload fails

            @Override
            public Optional<ClassLoader> classLoader() {
                return realHost.classLoader();
            }

            @Override
            public Optional<MemoryBudgets> scratchMemory() {
                return Optional.of(MemoryBudgets.ofHeap(SCRATCH_HEAP_BYTES));
            }
        };
    }

    /** Implements {@link HostProcess#warmUp}. */
    public static void run(NodeConfig real, MemoryBudgets memory, HostProcess host)
            throws IOException, InterruptedException {
        long stateBytes = memory.of(MemoryBudgets.Budget.STATE).usedBytes();
        if (Runtime.getRuntime().maxMemory() - stateBytes * 3 / 2 < MIN_HEAP_BYTES)
            throw new IOException("it needs " + MIN_HEAP_BYTES / MIB + " MiB of free heap");
        var warmUp = new WarmUp(real, host);
        warmUp.checkDisk();
        try (var threads = ScratchThreads.mark()) {
            try {
                warmUp.startMembers();
                warmUp.runWorkload();
            } finally {
                warmUp.started.forEach(Node::stop);
            }
        }
    }

    private void checkDisk() throws IOException {
        if (new SystemDisk().usableBytes(real.dataDir()) - real.member().diskReserveBytes() < MIN_DISK_BYTES)
            throw new IOException("it needs " + MIN_DISK_BYTES / MIB + " MiB of disk space above --disk-reserve-bytes");
    }

    /** The members wait for each other, so the failure of one has to interrupt the other. */
    private void startMembers() throws IOException, InterruptedException {
        new SystemDisk().createDirectories(directory);
        try (var threads = Executors.newThreadPerTaskExecutor(
                Thread.ofPlatform().name("actd-warm-up-start").daemon().factory())) {
            var starts = new ExecutorCompletionService<Boolean>(threads);
            try {
                for (var name : NAMES)
                    starts.submit(() -> started.add(Node.start(NodeConfig.parse(flags(name)), new Failpoints(), host)));
                for (int i = 0; i < NAMES.size(); i++) starts.take().get();
            } catch (ExecutionException e) {
                throw new IOException(e.getMessage(), e);
            } finally {
                threads.shutdownNow();
            }
        }
    }

    private void runWorkload() throws IOException, InterruptedException {
        try (var first = connect(NAMES.getFirst());
                var second = connect(NAMES.getLast())) {
            var onFirst = new TrainingWorkload(first, first);
            var onSecond = new TrainingWorkload(second, second);
            for (int failed = 0; !Thread.interrupted(); checkDisk()) {
                try {
                    onFirst.runRound(second);
                    onSecond.runRound(first);
                } catch (RpcException e) {
                    if (e.code() != RpcException.UNAVAILABLE || ++failed > MAX_FAILED_ROUNDS) throw e;
                }
            }
            throw new InterruptedException();
        }
    }

    private RpcClient connect(String name) {
        var tls = new TlsOptions(null, null, null, true);
        return new RpcClient(
                new RpcClient.Settings(List.of(URI.create(clientUrl(name))), tls, TIMEOUT, TIMEOUT, "", "", ""));
    }

    private Map<String, String> flags(String name) {
        var flags = new HashMap<String, String>();
        flags.put("name", name);
        flags.put("data-dir", directory.resolve(name).toString());
        flags.put("listen-client-urls", clientUrl(name));
        flags.put("advertise-client-urls", clientUrl(name));
        flags.put("listen-peer-urls", peerUrl(name));
        flags.put("initial-advertise-peer-urls", peerUrl(name));
        flags.put(
                "initial-cluster",
                NAMES.stream().map(each -> each + "=" + peerUrl(each)).collect(Collectors.joining(",")));
        flags.put("auto-tls", String.valueOf(usesTls(real.urls().clients())));
        flags.put("peer-auto-tls", String.valueOf(usesTls(real.urls().peers())));
        flags.put("max-wals", "1");
        for (var flag : List.of("backend", "tls-provider", "metrics"))
            flags.put(flag, real.flags().text(flag));
        if (real.security().clients().trust().trustedCa().isPresent()) flags.replace("tls-provider", "auto", "jdk");
        return flags;
    }

    private String clientUrl(String name) {
        return socketUrl("c" + name, real.urls().clients());
    }

    private String peerUrl(String name) {
        return socketUrl("p" + name, real.urls().peers());
    }

    private String socketUrl(String file, List<Url> realUrls) {
        return (usesTls(realUrls) ? "unixs://" : "unix://") + directory.resolve(file);
    }

    private static boolean usesTls(List<Url> urls) {
        return urls.stream().anyMatch(Url::secure);
    }
}
