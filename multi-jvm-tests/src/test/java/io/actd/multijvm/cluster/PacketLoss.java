package io.actd.multijvm.cluster;

import io.actd.multijvm.server.ExternalCommand;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Injects packet loss with nftables. The kernel drops some packets from and to certain local ports, and TCP must
 * retransmit them. Only root can do this.
 */
final class PacketLoss implements AutoCloseable {
    private static final String TABLE = "actd_" + ProcessHandle.current().pid();
    private static final Pattern DROPPED = Pattern.compile("counter packets (\\d+)");

    private PacketLoss() {}

    /** Whether this process may use nftables. */
    static boolean isPossible() {
        return nft("list ruleset").exitCode() == 0;
    }

    /** Starts dropping this percentage of packets. */
    static PacketLoss of(int percent, List<Integer> ports) {
        String rules = List.of("dport", "sport").stream()
                .map(end -> String.format(
                        Locale.ROOT,
                        "tcp %s { %s } numgen random mod 100 < %d counter drop%n",
                        end,
                        ports.stream().map(String::valueOf).collect(Collectors.joining(", ")),
                        percent))
                .collect(Collectors.joining());
        runOrFail("table ip " + TABLE + " {\nchain in {\ntype filter hook input priority 0;\n" + rules + "}\n}\n");
        return new PacketLoss();
    }

    /** The number of packets lost so far. */
    long lost() {
        Matcher counters = DROPPED.matcher(runOrFail("list table ip " + TABLE));
        return counters.results()
                .mapToLong(found -> Long.parseLong(found.group(1)))
                .sum();
    }

    @Override
    public void close() {
        runOrFail("delete table ip " + TABLE);
    }

    private static String runOrFail(String commands) {
        ExternalCommand.Result result = nft(commands);
        if (result.exitCode() != 0) throw new IllegalStateException("nft: " + commands + ": " + result.all());
        return result.out();
    }

    private static ExternalCommand.Result nft(String commands) {
        return ExternalCommand.run(
                List.of("sh", "-c", "PATH=$PATH:/usr/sbin:/sbin; exec nft -f -"), Map.of(), commands);
    }
}
