package io.actd.extensions.timetravel;

import static io.actd.extensions.timetravel.Neighbors.text;

import io.actd.protocol.EtcdError;
import io.actd.protocol.PluginKeys;
import io.actd.protocol.RequestException;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes {@link ProtectedKey}s. A name that other programs might choose is never enough. The evidence is either a
 * layout that only its client writes, such as a key that is named after its lease, or a neighbor that has such a
 * layout.
 *
 * <p>The rules differ between releases. So they are checked before a proposal, and never when an entry is applied.
 * Checks block. Not thread-safe.
 */
public final class KeyProtection {
    /** How much of a value the rules look at. */
    public static final int MAX_VALUE_BYTES = 1024;

    private static final List<String> MARKERS = List.of(
            PekkoKeys.JOURNAL_STEM,
            PekkoKeys.SNAPSHOT_STEM,
            PekkoKeys.STATE_STEM,
            PluginKeys.PROJECTION,
            PluginKeys.CLUSTER,
            "lease",
            PluginKeys.LOAN,
            "/last",
            "/ranges/",
            "/ipaddresses/",
            "compact_rev_key");

    private static final Pattern UUID_VALUE = Pattern.compile(PluginKeys.UUID_PATTERN);
    private static final Pattern LEASE_VALUE = Pattern.compile("[^\\n]*+\\n" + PluginKeys.UUID_PATTERN);
    private static final Pattern STATE_VALUE = Pattern.compile("(?s)[\\x01-\\x03]\\x00.{15}");
    private static final Pattern PROJECTION_KEY = Pattern.compile(PluginKeys.PROJECTION + "([^/]++/)");
    private static final Pattern OFFSET = Pattern.compile("(?s)[0-9]++(:[-0-9]++:.*)?");
    private static final Pattern NODE_KEY =
            Pattern.compile(PluginKeys.CLUSTER + "[^/]++/" + PluginKeys.NODES + "(pekko|akka)[.a-z]*+://");
    private static final Pattern WAITER = Pattern.compile("(-?[0-9a-f]{1,16})(-[0-9]++)?");
    private static final Pattern QUEUE_KEY = Pattern.compile("/(items|claims)/(0{6}[0-9a-f]{10})\\z");
    private static final Pattern COUNTER = Pattern.compile("[0-9]{1,18}");
    private static final Pattern KUBERNETES_KEY = Pattern.compile(
            "/(leases/[^/]++/[^/]++|(masterleases|ipaddresses)/[^/]++|ranges/(secondary)?service(ips|nodeports))\\z");

    private final Neighbors neighbors;

    /** The last prefix that was found to have no Pekko application. The keys of a folder follow each other. */
    private @Nullable String prefixWithoutApplication;

    KeyProtection(Neighbors neighbors) {
        this.neighbors = neighbors;
    }

    /**
     * Checks one change of {@link UndoChanges}.
     *
     * @throws RequestException with the key and the reason, if the key is protected
     */
    void requireUnprotected(Event change) {
        var kind = kindOf(change);
        if (kind == null) return;
        throw new RequestException(
                EtcdError.INVALID_REQUEST, refusal(UndoPlan.quote(change.getKv().getKey()), kind.harm));
    }

    /** Returns the error of an undo for a quoted key, and the reason from a {@code CheckProtectedResponse}. */
    public static String refusal(String key, String reason) {
        return "the undo would change " + key + ", which is part of " + reason
                + ". Undo a narrower prefix, or see --exclude and --allow-protected of actdctl undo";
    }

    /** Returns what a change would harm, or null. Its {@code prev_kv} is the current state of the key, if it exists. */
    @Nullable
    ProtectedKey kindOf(Event change) {
        var current = change.hasPrevKv() ? kindOf(change.getPrevKv()) : null;
        if (current != null || change.getType() == Event.EventType.DELETE) return current;
        var written = kindOf(change.getKv());
        // A missing object has no holder that its return could displace.
        return written == ProtectedKey.KUBERNETES ? null : written;
    }

    /** Returns false if the name rules out that the key is protected, so that its records need not be read. */
    static boolean isCandidate(String name) {
        return MARKERS.stream().anyMatch(name::contains)
                || WAITER.matcher(lastSegment(name)).matches();
    }

    private @Nullable ProtectedKey kindOf(KeyValue kv) {
        var name = text(kv.getKey());
        if (!isCandidate(name)) return null;
        if (PekkoKeys.isJournal(name) || isPersistenceId(name)) return ProtectedKey.JOURNAL;
        if (isDurableState(kv)) return ProtectedKey.DURABLE_STATE;
        if (isOffset(name, value(kv))) return ProtectedKey.PROJECTION;
        if (isNode(kv) || isClusterId(name, value(kv))) return ProtectedKey.PEKKO_CLUSTER;
        if (isLock(name, value(kv), kv.getLease())) return ProtectedKey.LOCK;
        if (isQueueItem(name) || isQueueCounter(name, value(kv))) return ProtectedKey.QUEUE;
        if (isKubernetes(name, value(kv))) return ProtectedKey.KUBERNETES;
        return null;
    }

    /** Returns whether the key lists an entity that has a journal. */
    private boolean isPersistenceId(String name) {
        var parts = name.split(PluginKeys.JOURNAL_ID, 2);
        return parts.length == 2
                && neighbors.has(
                        parts[0] + PluginKeys.JOURNAL + parts[1] + PluginKeys.SEPARATOR + PluginKeys.HIGHEST,
                        any -> true);
    }

    private static boolean isDurableState(KeyValue kv) {
        return STATE_VALUE.matcher(value(kv)).lookingAt() && text(kv.getKey()).contains(PluginKeys.STATE);
    }

    /** Returns whether the key is an offset beside events, durable states, or the status of its worker. */
    private boolean isOffset(String name, String value) {
        var key = PROJECTION_KEY.matcher(name);
        if (!key.find() || !OFFSET.matcher(value).matches()) return false;
        var prefix = name.substring(0, key.start());
        var status = prefix + PluginKeys.PROJECTION_STATUS + name.substring(key.start(1));
        return neighbors.has(status, kv -> kv.getLease() != 0) || hasApplication(prefix);
    }

    private boolean hasApplication(String prefix) {
        if (prefix.equals(prefixWithoutApplication)) return false;
        boolean found = neighbors.hasFirst(prefix + PluginKeys.JOURNAL, kv -> PekkoKeys.isJournal(text(kv.getKey())))
                || neighbors.hasFirst(prefix + PluginKeys.STATE, KeyProtection::isDurableState);
        if (!found) prefixWithoutApplication = prefix;
        return found;
    }

    private static boolean isNode(KeyValue kv) {
        return kv.getLease() != 0
                && NODE_KEY.matcher(text(kv.getKey())).find()
                && UUID_VALUE.matcher(value(kv)).matches();
    }

    private boolean isClusterId(String name, String value) {
        return name.endsWith("/" + PluginKeys.CLUSTER_ID)
                && UUID_VALUE.matcher(value).matches()
                && neighbors.hasFirst(folder(name) + PluginKeys.NODES, KeyProtection::isNode);
    }

    private static boolean isLock(String name, String value, long lease) {
        if (lease == 0) return false;
        boolean isPekkoLease = (name.contains(PluginKeys.LEASE) || name.contains(PluginKeys.LOAN))
                && LEASE_VALUE.matcher(value).matches();
        return isPekkoLease || isNamedAfter(lease, name);
    }

    /** Returns whether the key is an item or a claim whose number the counter of its queue has reached. */
    private boolean isQueueItem(String name) {
        var item = QUEUE_KEY.matcher(name);
        return item.find()
                && neighbors.has(name.substring(0, item.start()) + "/last", kv -> hasCounted(value(kv), item.group(2)));
    }

    private boolean isQueueCounter(String name, String value) {
        return name.endsWith("/last")
                && neighbors.hasFirst(folder(name) + "items/", kv -> {
                    var item = QUEUE_KEY.matcher(text(kv.getKey()));
                    return item.find() && hasCounted(value, item.group(2));
                });
    }

    private static boolean hasCounted(String counter, String hexNumber) {
        return COUNTER.matcher(counter).matches() && Long.parseLong(counter) >= Long.parseLong(hexNumber, 16);
    }

    private static boolean isKubernetes(String name, String value) {
        return name.equals("compact_rev_key")
                || (value.startsWith("k8s") && KUBERNETES_KEY.matcher(name).find());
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

    private static String folder(String name) {
        return name.substring(0, name.lastIndexOf('/') + 1);
    }

    private static String lastSegment(String name) {
        return name.substring(name.lastIndexOf('/') + 1);
    }

    private static String value(KeyValue kv) {
        return text(kv.getValue().substring(0, Math.min(kv.getValue().size(), MAX_VALUE_BYTES)));
    }
}
