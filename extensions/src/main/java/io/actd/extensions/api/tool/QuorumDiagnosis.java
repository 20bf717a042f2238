package io.actd.extensions.api.tool;

import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.StatusRequest;
import java.net.URI;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Explains a failed command if an endpoint has no leader, because etcd's errors then mostly report a timeout. Members
 * are probed with the {@code hasleader} header, which they check before authentication (spec MD-2): logging in would
 * need a quorum.
 */
record QuorumDiagnosis(RpcClient.Settings settings) {
    private static final Pattern SYMPTOM = Pattern.compile("^(?!cannot reach).*(deadline exceeded|request timed out|no"
            + " leader|reach a leader|leader changed|unhealthy cluster)");

    private enum State {
        HAS_LEADER("has a leader"),
        NO_LEADER("has no leader"),
        UNREACHABLE("is unreachable");

        final String text;

        State(String text) {
            this.text = text;
        }
    }

    /** Returns lines to append to the error; empty unless a missing leader can have caused it, and one is missing. */
    static String explain(String error, GlobalFlags flags) {
        return SYMPTOM.matcher(error).find() ? new QuorumDiagnosis(flags.probeSettings()).explain() : "";
    }

    private String explain() {
        int leaderless = concurrently(settings.endpoints(), this::probe).indexOf(State.NO_LEADER);
        if (leaderless < 0) return "";
        var endpoint = settings.endpoints().get(leaderless);
        try (var client = new RpcClient(settings.withEndpoint(endpoint))) {
            var voters = MemberNames.read(client).members().stream().filter(member -> !member.getIsLearner());
            return "\n" + endpoint + " has no leader. " + describe(voters.toList());
        } catch (RpcException e) {
            // Listing the members requires a login, and a learner refuses it.
            return "\n" + endpoint + " has no leader. A quorum needs a majority of the members, running and connected.";
        }
    }

    private String describe(List<Member> voters) {
        var states = concurrently(voters, this::probe);
        int quorum = voters.size() / 2 + 1;
        var text = new StringBuilder("A quorum needs " + quorum + " of the " + voters.size() + " voting members:\n");
        for (int i = 0; i < voters.size(); i++) {
            var urls = String.join(",", voters.get(i).getClientURLsList());
            text.append("  " + MemberNames.text(voters.get(i))
                    + (urls.isEmpty() ? " has not started" : " at " + urls + " " + states.get(i).text) + "\n");
        }
        if (states.contains(State.HAS_LEADER)) return text + "Use a member that has a leader as the endpoint.";
        if (Collections.frequency(states, State.NO_LEADER) >= quorum) {
            return text + "If this persists, check the connections between their peer URLs.";
        }
        return text + "Start the missing members. If their data is lost, restore a backup or use --force-new-cluster.";
    }

    private State probe(Member member) {
        return member.getClientURLsList().stream()
                .map(url -> probe(URI.create(url)))
                .filter(state -> state != State.UNREACHABLE)
                .findFirst()
                .orElse(State.UNREACHABLE);
    }

    private State probe(URI endpoint) {
        try (var client = new RpcClient(settings.withEndpoint(endpoint));
                var call = client.stream(MaintenanceGrpc.getStatusMethod(), "hasleader", "true")) {
            call.send(StatusRequest.getDefaultInstance(), true);
            call.next(settings.callTimeout().toNanos());
            return State.HAS_LEADER;
        } catch (RpcException e) {
            if (e.is(EtcdError.NO_LEADER)) return State.NO_LEADER;
            return e.isUnanswered() ? State.UNREACHABLE : State.HAS_LEADER;
        }
    }

    private static <T> List<State> concurrently(List<T> targets, Function<T, State> probe) {
        var running = targets.stream()
                .map(target -> CompletableFuture.supplyAsync(() -> probe.apply(target), Thread::startVirtualThread))
                .toList();
        return running.stream()
                .map(result ->
                        result.exceptionally(invalidUrl -> State.UNREACHABLE).join())
                .toList();
    }
}
