package io.actd.multijvm.differential;

import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** A long comparison from the command line. */
@Command(
        name = "multi-jvm-tests/scripts/differential-test",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {"Sends the same random requests to actd and etcd, and compares the responses."})
public final class DifferentialRun implements Callable<Integer> {
    @Option(names = "--ops", paramLabel = "N", description = "steps in all (default: ${DEFAULT-VALUE})")
    private long left = 100_000;

    @Option(names = "--seed", paramLabel = "S", description = "the first seed (default: ${DEFAULT-VALUE})")
    private long seed = 1;

    @Option(
            names = "--steps-per-seed",
            paramLabel = "N",
            description = "steps on each pair of new servers (default: ${DEFAULT-VALUE})")
    private int perSeed = 5_000;

    private DifferentialRun() {}

    /** Runs one seed after another until all steps are done. Exits with 1 at the first difference. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new DifferentialRun()).execute(args));
    }

    @Override
    public Integer call() {
        while (left > 0) {
            Differential.Result result = freshServers(seed, (int) Math.min(left, perSeed));
            System.out.println("seed " + seed + ": " + result.steps() + " steps");
            if (result.difference().isPresent()) {
                System.out.println(result.difference().get());
                return 1;
            }
            left -= perSeed;
            seed++;
        }
        return 0;
    }

    /** Runs one seed on two new servers. */
    static Differential.Result freshServers(long seed, int steps) {
        Servers servers = new Servers();
        try {
            var etcd = servers.launch(servers.configure(ServerUnderTest.ETCD));
            var actd = servers.launch(servers.configure(ServerUnderTest.underTest()));
            etcd.awaitReady();
            actd.awaitReady();
            return Differential.run(seed, steps, etcd.endpoint(), actd.endpoint())
                    .with(describeExit("etcd", etcd) + describeExit("actd", actd));
        } finally {
            servers.closeAll();
        }
    }

    private static String describeExit(String name, ServerProcess server) {
        return server.isAlive()
                ? ""
                : "  " + name + " has exited:\n" + server.log().tail(40);
    }
}
