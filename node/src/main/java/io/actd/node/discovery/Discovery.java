package io.actd.node.discovery;

import com.google.protobuf.ByteString;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.TerminalText;
import io.actd.extensions.api.Url;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.RpcException;
import io.actd.node.config.DiscoveryFlags;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the initial members of a new cluster with etcd's v3 discovery protocol (spec OP-49). The operator stores the
 * cluster {@code size} under the token. Each member registers itself, and the first {@code size} members bootstrap the
 * cluster.
 */
public final class Discovery {
    private static final Logger log = LoggerFactory.getLogger(Discovery.class);
    private static final long POLL_MILLIS = 500;
    private static final long MAX_BACKOFF_MILLIS = 32_000;

    private final DiscoveryFlags flags;
    private final String prefix;
    private final String ownKey;
    private final String self;
    private RpcClient.Settings settings;

    private Discovery(DiscoveryFlags flags, String name, List<Url> own) {
        this.flags = flags;
        this.settings = flags.client();
        this.prefix = "/_etcd/registry/" + flags.token();
        var urls = own.stream().map(Url::text).toList();
        this.ownKey = prefix + "/members/" + MemberIds.hex(MemberIds.initial(urls, flags.token()));
        this.self = urls.stream().map(url -> name + "=" + url).collect(Collectors.joining(","));
    }

    /**
     * Blocks until all initial members have registered, and returns their peer URLs by name.
     *
     * @param own this member's peer URLs
     * @throws DiscoveryException if this member cannot be one of them, or the discovery cluster rejects a request
     */
    public static Map<String, List<Url>> initialMembers(DiscoveryFlags flags, String name, List<Url> own)
            throws DiscoveryException {
        log.info("Bootstrapping cluster using v3 discovery.");
        try {
            flags.client().tls().context(); // a missing file must not be retried
            return new Discovery(flags, name, own).join();
        } catch (IOException | IllegalArgumentException e) {
            throw new DiscoveryException(String.valueOf(e.getMessage()), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new DiscoveryException("interrupted", e);
        }
    }

    private Map<String, List<Url>> join() throws DiscoveryException, InterruptedException {
        int size = size();
        initialMembers(size); // throws before anything is written if the cluster is full
        var put =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(ownKey)).setValue(ByteString.copyFromUtf8(self));
        call(KVGrpc.getPutMethod(), put.build());
        log.atInfo()
                .addKeyValue("memberKey", ownKey)
                .addKeyValue("memberInfo", self)
                .log("register member itself successfully");
        int known = 0;
        while (true) {
            var initialMembers = initialMembers(size);
            if (initialMembers.size() == size) return clusterOf(initialMembers);
            if (initialMembers.size() > known) {
                known = initialMembers.size();
                log.atInfo()
                        .addArgument(TerminalText.SHOWN)
                        .addKeyValue("discovery-token", flags.token())
                        .addKeyValue("found-peers", known)
                        .addKeyValue("needed-peers", size - known)
                        .log("waiting for peers from discovery service");
            }
            Thread.sleep(POLL_MILLIS);
        }
    }

    private int size() throws DiscoveryException, InterruptedException {
        var request = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(prefix + "/_config/size"));
        var sizeKv = call(KVGrpc.getRangeMethod(), request.build()).getKvsList();
        if (sizeKv.isEmpty()) throw new DiscoveryException("discovery: size key not found");
        try {
            int size = Integer.parseInt(sizeKv.getFirst().getValue().toStringUtf8());
            if (size > 0) return size;
        } catch (NumberFormatException e) {
            // reported below
        }
        throw new DiscoveryException("discovery: size key is bad");
    }

    /** Returns the first {@code size} members at most, in order of registration. */
    private List<KeyValue> initialMembers(int size) throws DiscoveryException, InterruptedException {
        var request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(prefix + "/members/"))
                .setRangeEnd(ByteString.copyFromUtf8(prefix + "/members0"))
                .setSortTarget(RangeRequest.SortTarget.CREATE)
                .setSortOrder(RangeRequest.SortOrder.ASCEND);
        var all = call(KVGrpc.getRangeMethod(), request.build()).getKvsList();
        var first = all.subList(0, Math.min(size, all.size()));
        boolean isIncluded =
                first.stream().anyMatch(kv -> kv.getKey().toStringUtf8().equals(ownKey));
        if (first.size() == size && !isIncluded) throw new DiscoveryException("discovery: cluster is full");
        return first;
    }

    private Map<String, List<Url>> clusterOf(List<KeyValue> initialMembers) throws DiscoveryException {
        var text =
                initialMembers.stream().map(kv -> kv.getValue().toStringUtf8()).collect(Collectors.joining(","));
        try {
            var cluster = Url.parseMap(text);
            if (cluster.size() < initialMembers.size()) {
                throw new DiscoveryException("discovery: two members have the same name: " + text);
            }
            var urls = cluster.values().stream().flatMap(List::stream).toList();
            if (new HashSet<>(urls).size() < urls.size()) {
                throw new DiscoveryException("discovery cluster " + text + " has duplicate url");
            }
            log.atInfo().addKeyValue("cluster", text).log("discovery joined cluster successfully");
            return cluster;
        } catch (BadValueException e) {
            throw new DiscoveryException("discovery: invalid peer URL: " + e.getMessage(), e);
        }
    }

    /**
     * Retries with exponential backoff until the discovery cluster responds. Each attempt logs in, so no token can
     * expire.
     */
    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) throws DiscoveryException, InterruptedException {
        for (long pause = 1000; ; pause = Math.min(2 * pause, MAX_BACKOFF_MILLIS)) {
            try (var client = new RpcClient(settings)) {
                return client.call(method, request);
            } catch (RpcException | RpcClient.AuthenticationException e) {
                var failure = e instanceof RpcException ? e : e.getCause();
                if (!(failure instanceof RpcException rpc && rpc.isUnanswered())) {
                    throw new DiscoveryException("discovery: " + e.getMessage(), e);
                }
                settings = settings.rotated();
                // The client's advice names the flags of actdctl, such as --cacert.
                var error = rpc.text().replace(" --", " --discovery-");
                log.atWarn()
                        .addKeyValue("discovery-endpoints", flags.client().endpoints())
                        .addKeyValue("error", error)
                        .addKeyValue("retry-after-ms", pause)
                        .log("discovery service is unavailable; retrying");
                Thread.sleep(pause);
            }
        }
    }
}
