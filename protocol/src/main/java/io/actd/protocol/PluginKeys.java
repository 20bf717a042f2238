package io.actd.protocol;

/**
 * The layout of the keys that the Pekko plugins store under an application's {@code actd.prefix}. The plugins write
 * them, and a member and its console recognize them. N is a sequence number.
 *
 * <pre>
 * state/ID                    the state; its version in the store is Pekko's revision, unless it was migrated
 * state-tag/TAG␀ID            written with each state of that tag
 * journal/ID␀highest          highest sequence number ever written; stays when events are deleted
 * journal/ID␀deleted          events up to this one are deleted
 * journal/ID␀event/N          one atomic write, named by its last sequence number
 * journal/ID␀tags/N           the tags of one transaction, named by its last sequence number
 * journal-tag/TAG␀ID␀N        the sequence numbers in that transaction that have the tag,
 *                             and the position of the first
 * journal-id/ID               written with the first event, and by a cleanup that keeps the sequence number
 * journal-id-complete         exists once a query has found no entity that journal-id/ lacks
 * snapshot/ID␀N               one snapshot, or the reference to its chunks
 * snapshot-chunk/ID␀N/U/B     the part of a large snapshot that begins at byte B; U is random for each save
 * projection/NAME/KEY         the offset of a worker; for a query by slices, KEY is like slices-0000-0511
 * projection-status/NAME/KEY  its state and its lag in seconds, and an error on a second line;
 *                             attached to a lease
 * projection-paused/NAME      exists while the projection is paused
 * projection-paused/NAME/KEY  exists while the worker with that ProjectionId is paused
 * cluster/NAME/id             the UUID of a cluster
 * cluster/NAME/nodes/ADDRESS  a node of that cluster; attached to a lease
 * lease/NAME, loan/NAME       the keys of an ActdLease
 * </pre>
 *
 * <p>This class may have only compile-time constants, because the plugins run without this module. Its name lacks the
 * word that {@code clients/akka} replaces. The console imports the constants as {@code layout.js}, so each pattern must
 * mean the same in Java and in JavaScript.
 */
public final class PluginKeys {
    /** Ends a persistence ID or a tag, which may contain slashes. */
    public static final String SEPARATOR = "\0";

    public static final String STATE = "state/";
    public static final String STATE_TAG = "state-tag/";

    public static final String JOURNAL = "journal/";
    public static final String HIGHEST = "highest";
    public static final String DELETED = "deleted";
    public static final String EVENT = "event/";
    public static final String TAGS = "tags/";
    public static final String JOURNAL_TAG = "journal-tag/";
    public static final String JOURNAL_ID = "journal-id/";
    public static final String JOURNAL_ID_COMPLETE = "journal-id-complete";

    public static final String SNAPSHOT = "snapshot/";
    public static final String SNAPSHOT_CHUNK = "snapshot-chunk/";

    public static final String PROJECTION = "projection/";
    public static final String PROJECTION_STATUS = "projection-status/";
    public static final String PROJECTION_PAUSED = "projection-paused/";
    public static final String SLICES = "slices-";

    public static final String CLUSTER = "cluster/";
    public static final String CLUSTER_ID = "id";
    public static final String NODES = "nodes/";
    public static final String LEASE = "lease/";
    public static final String LOAN = "loan/";

    /** A sequence number has all hex digits of a {@code long}, so that keys and values sort numerically. */
    public static final int NUMBER_DIGITS = 16;

    /** Matches a sequence number. */
    public static final String NUMBER_PATTERN = "[0-9a-f]{" + NUMBER_DIGITS + "}";

    /** Matches what follows the separator in a key of {@link #JOURNAL}. */
    public static final String JOURNAL_ENTRY_PATTERN =
            "(?:" + HIGHEST + "|" + DELETED + "|(?:" + EVENT + "|" + TAGS + ")" + NUMBER_PATTERN + ")";

    /** Matches the key of a worker by slices. Its groups are the first and the last slice. */
    public static final String SLICES_PATTERN = SLICES + "(\\d{4})-(\\d{4})";

    /** Matches the UUID in the value of a cluster's ID, of a node, or of a lease. */
    public static final String UUID_PATTERN = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";

    private PluginKeys() {}
}
