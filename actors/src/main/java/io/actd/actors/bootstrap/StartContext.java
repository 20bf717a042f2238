package io.actd.actors.bootstrap;

import com.google.common.base.Ascii;
import com.google.common.collect.Maps;
import io.actd.actors.bootstrap.StartProtocol.Ask;
import io.actd.actors.bootstrap.StartProtocol.Effect;
import io.actd.actors.bootstrap.StartProtocol.Observation;
import io.actd.actors.bootstrap.StartProtocol.Query;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.bootstrap.StartProtocol.Supersede;
import io.actd.protocol.ExtensionApi;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** What the states of the {@link StartProtocol} share, and the effects of the current step. Not thread-safe. */
@ExtensionApi
public final class StartContext {
    /** The maximum number of peer URLs that are accepted from one process. */
    public static final int MAX_URLS = 8;

    private static final Pattern URL = Pattern.compile("(http|unix)s?://[^\\p{C},]{1,300}");
    private static final int MAX_ERROR_CHARS = 1000;

    /** What the command line says. */
    public final StartFlags flags;

    /** Random for each start of a process. */
    public final long processId;

    /** When the process has started, on the clock of {@link #nanos}. */
    public final long startNanos;

    final AddressTable addresses = new AddressTable();

    /** The advertised peer URLs at which another process has reached this one. */
    final Set<String> reachedAt = new TreeSet<>();

    Observation now;

    /**
     * The ID of the recovered incarnation that has last contacted this process at an address from its own flags; 0 if
     * none has.
     */
    private long expectedBy;

    private final List<Effect> effects = new ArrayList<>();
    private String dialBackErrors = "";

    StartContext(StartFlags flags, long processId, Observation now) {
        this.flags = flags;
        this.processId = processId;
        this.startNanos = now.nanos();
        this.now = now;
    }

    /** Begins a step. The configured addresses are the discovered ones and the peer URLs in the membership. */
    void begin(Observation observation, List<String> discovered) {
        now = observation;
        effects.clear();
        var configured = new HashSet<>(discovered);
        var member = observation.member();
        if (member != null && member.cluster().members().size() > 1) {
            member.cluster().members().forEach(each -> configured.addAll(each.getPeerURLsList()));
        }
        addresses.update(configured, observation.nanos());
    }

    /** Returns whether a text from another process is a peer URL of at most 300 characters. */
    public static boolean isUrl(String text) {
        return URL.matcher(text).matches();
    }

    /** Returns the time of the current step, on a monotonic clock. */
    public long nanos() {
        return now.nanos();
    }

    /** Returns whether the address comes from the flags or the membership, and so is found again after a restart. */
    public boolean isConfigured(String address) {
        return addresses.isConfigured(address);
    }

    /** Returns whether another process has reached this one at this advertised URL. */
    public boolean wasReachedAt(String peerUrl) {
        return reachedAt.contains(peerUrl);
    }

    /** Adds an effect to the current step, unless an earlier one has stopped the process. */
    void emit(Effect effect) {
        if (!hasStopped()) effects.add(effect);
    }

    /** Stops the start, because the process cannot be a member with these flags or this data. */
    public void stopAsRejected(String reason) {
        emit(new Stop(Stop.Cause.REJECTED, reason));
    }

    /** Stops the start, because the cluster has removed the member or no longer accepts its name. */
    public void stopAsRemoved(String reason) {
        emit(new Stop(Stop.Cause.REMOVED, reason));
    }

    /** Stops the start, because the disk has lost the log of a member. It can join again with a new identity. */
    public void stopAsDiskUsed(String reason) {
        emit(new Stop(Stop.Cause.DISK_USED, reason));
    }

    /** Returns whether an effect has stopped the process. That remains so, because no further step begins. */
    boolean hasStopped() {
        return !effects.isEmpty() && (effects.getLast() instanceof Stop || effects.getLast() instanceof Supersede);
    }

    List<Effect> effects() {
        return List.copyOf(effects);
    }

    /** Adds the fields that every request has, and sends the request unless one to this address is in flight. */
    void ask(String address, ClusterInfoRequest.Builder request, boolean dialBack, int bootstrapRound) {
        if (!addresses.beginRequest(address)) return;
        request.setToken(flags.token())
                .setProcessId(processId)
                .setAddress(address)
                .setAddressIsConfigured(addresses.isConfigured(address));
        if (dialBack) request.addAllDialBackUrls(flags.peerUrls());
        emit(new Ask(new Query(request.build(), bootstrapRound)));
    }

    boolean isOwn(ClusterInfoResponse response) {
        return response.getProcessId() == processId;
    }

    /** Returns the latest response from each address that responds, except for those of this process itself. */
    public Map<String, ClusterInfoResponse> responses() {
        return Maps.filterValues(addresses.responses(), response -> !isOwn(response));
    }

    /** Records what the request of another process tells about this one. */
    void onRequest(ClusterInfoRequest request) {
        if (flags.peerUrls().contains(request.getAddress())) reachedAt.add(request.getAddress());
        var incarnation = ClusterDescription.decode(request.getIncarnation());
        if (incarnation.isRecovered()
                && request.getAddressIsConfigured()
                && request.getToken().equals(flags.token())) {
            expectedBy = incarnation.id();
        }
    }

    /**
     * Returns whether the responder is the survivor of a recovery that has the same token, and whose flags name this
     * process. Such a cluster is the one that this process belongs to, even if the members have moved and the flags now
     * give another cluster ID.
     */
    boolean isExpectedBy(ClusterInfoResponse response) {
        return expectedBy != 0 && response.getIncarnation().getId() == expectedBy;
    }

    void onResponse(String address, ClusterInfoResponse response) {
        addresses.endRequest(address, response, null);
        if (response.getDialBackErrorsCount() > 0 && !isOwn(response)) {
            dialBackErrors = " ("
                    + Ascii.truncate(String.join("; ", response.getDialBackErrorsList()), MAX_ERROR_CHARS, "...") + ")";
        }
    }

    /**
     * Returns why another process has last failed to reach this one at its peer URLs, as a clause to append to a
     * message.
     */
    public String dialBackErrors() {
        return dialBackErrors;
    }

    /** Returns whether the duration has passed since that value of {@link #nanos}. */
    public boolean hasPassed(long sinceNanos, Duration duration) {
        return now.nanos() - sinceNanos >= duration.toNanos();
    }
}
