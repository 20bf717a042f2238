package io.actd.extensions.timetravel;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The kinds of keys that an undo refuses to change. Their clients rely on revisions and versions, which no write can
 * restore, or on being the only writer. The store has no record of a key's purpose, so a kind is recognized by the
 * name, the value and the lease. The console's import has similar rules in {@code transfer.js}.
 *
 * <p>The rules differ between releases. So they are checked before a proposal, and never when an entry is applied.
 */
public enum ProtectedKey {
    JOURNAL("a Pekko journal. Entities could lose events, and a projection could repeat or miss them"),
    DURABLE_STATE("a Pekko durable state. Its revision cannot be restored, and a projection could miss the change"),
    PROJECTION("a Pekko projection. It could repeat or miss events"),
    PEKKO_CLUSTER("the membership of a Pekko cluster. A second cluster could form"),
    LOCK("a lock, an election or a similar use of a session. It could get two holders, or one that never releases it"),
    QUEUE("a queue. Items could be lost, or completed twice"),
    KUBERNETES("the coordination of Kubernetes. Its elections, address allocation or compaction could go wrong");

    private static final int MAX_VALUE_BYTES = 1024;
    private static final List<String> MARKERS = List.of(
            "journal",
            "snapshot",
            "state",
            "projection",
            "cluster/",
            "lease",
            "loan/",
            "/last",
            "/ranges/",
            "/ipaddresses/",
            "compact_rev_key");

    private static final String UUID = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    private static final Pattern ENDS_WITH_UUID = Pattern.compile(UUID + "\\z");
    private static final Pattern STATE_VALUE = Pattern.compile("(?s)[\\x01-\\x03]\\x00.{15}");
    private static final Pattern PROJECTION_KEY = Pattern.compile("projection/[^/]++/");
    private static final Pattern OFFSET = Pattern.compile("(?s)[0-9]++(:[-0-9]++:.*)?");
    private static final Pattern NODE_KEY = Pattern.compile("cluster/[^/]++/nodes/");
    private static final Pattern CLUSTER_ID_KEY = Pattern.compile("cluster/[^/]++/id\\z");
    private static final Pattern WAITER = Pattern.compile("(-?[0-9a-f]{1,16})(-[0-9]++)?");
    private static final Pattern QUEUE_KEY = Pattern.compile("/(items|claims)/0{6}[0-9a-f]{10}\\z");
    private static final Pattern KUBERNETES_KEY =
            Pattern.compile("/(leases/[^/]++/[^/]++|ipaddresses/[^/]++|ranges/(secondary)?service(ips|nodeports))\\z");

    private final String harm;

    ProtectedKey(String harm) {
        this.harm = harm;
    }

    /**
     * Checks one change of {@link UndoChanges}.
     *
     * @throws RequestException with the key and the reason, if the key is protected
     */
    public static void requireUnprotected(Event change) {
        var kind = change.hasPrevKv() ? of(change.getPrevKv()) : null;
        if (kind == null && change.getType() == Event.EventType.PUT) {
            kind = of(change.getKv());
            // A missing object has no holder that its return could displace.
            if (kind == KUBERNETES) return;
        }
        if (kind == null) return;
        throw new RequestException(
                EtcdError.INVALID_REQUEST,
                "the undo would change " + UndoPlan.quote(change.getKv().getKey()) + ", which is part of " + kind.harm
                        + ". Undo a narrower prefix, or see --exclude and --allow-protected of actdctl undo");
    }

    /** Returns false if the name rules out that the key is protected, so that its records need not be read. */
    static boolean isCandidate(String name) {
        return MARKERS.stream().anyMatch(name::contains)
                || WAITER.matcher(lastSegment(name)).matches();
    }

    static @Nullable ProtectedKey of(KeyValue kv) {
        var name = text(kv.getKey());
        if (!isCandidate(name)) return null;
        var value = text(kv.getValue().substring(0, Math.min(kv.getValue().size(), MAX_VALUE_BYTES)));
        if (PekkoKeys.isJournal(name)) return JOURNAL;
        if (name.contains("state/") && STATE_VALUE.matcher(value).lookingAt()) return DURABLE_STATE;
        if (has(name, PROJECTION_KEY) && OFFSET.matcher(value).matches()) return PROJECTION;
        if (isPekkoCluster(name, value, kv.getLease())) return PEKKO_CLUSTER;
        if (isLock(name, value, kv.getLease())) return LOCK;
        if (isQueue(name, value, kv.getVersion())) return QUEUE;
        if (isKubernetes(name, value)) return KUBERNETES;
        return null;
    }

    private static boolean isPekkoCluster(String name, String value, long lease) {
        return (has(name, CLUSTER_ID_KEY) && has(value, ENDS_WITH_UUID)) || (lease != 0 && has(name, NODE_KEY));
    }

    private static boolean isLock(String name, String value, long lease) {
        if (lease == 0) return false;
        return isNamedAfter(lease, name)
                || ((name.contains("lease/") || name.contains("loan/")) && has(value, ENDS_WITH_UUID));
    }

    private static boolean isQueue(String name, String value, long version) {
        // The counter of a queue grows by one with each put.
        return has(name, QUEUE_KEY) || (name.endsWith("/last") && value.equals(Long.toString(version)));
    }

    private static boolean isKubernetes(String name, String value) {
        return name.equals("compact_rev_key") || (value.startsWith("k8s") && has(name, KUBERNETES_KEY));
    }

    /**
     * Returns whether the last segment of a key names this lease, as that of a lock's waiter does. Go prints a negative
     * ID with a sign, and actd-client as unsigned (spec LK-1).
     */
    private static boolean isNamedAfter(long lease, String name) {
        var waiter = WAITER.matcher(lastSegment(name));
        return name.contains("/")
                && waiter.matches()
                && List.of(Long.toString(lease, 16), Long.toHexString(lease)).contains(waiter.group(1));
    }

    private static boolean has(String text, Pattern pattern) {
        return pattern.matcher(text).find();
    }

    private static String lastSegment(String name) {
        return name.substring(name.lastIndexOf('/') + 1);
    }

    private static String text(ByteString bytes) {
        return bytes.toString(StandardCharsets.ISO_8859_1);
    }
}
