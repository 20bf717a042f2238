package io.actd.protocol;

import java.util.Comparator;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The protocol version of a server or a cluster: the etcd version without its patch level, which peers do not need
 * (spec OP-53), plus the level of actd's {@link Feature features}.
 *
 * @param level level of the newest supported feature; 0 if there is none
 * @param release the first actd release with that feature; empty at level 0
 */
public record ServerVersion(int major, int minor, int level, String release) implements Comparable<ServerVersion> {
    /** The release of etcd whose API this build serves. */
    public static final String ETCD = "3.7.5";

    /** The release of actd. */
    public static final String ACTD = "0.7.0";

    /** The version of the last release. No older one can run in a cluster with this build. */
    public static final ServerVersion OLDEST_PEER = new ServerVersion(3, 7, 18, "0.6.0");

    /** The cluster version until the versions of all members are known (spec MT-17). */
    public static final ServerVersion LOWEST = new ServerVersion(3, 0);

    /** The version of this build. */
    public static final ServerVersion CURRENT = of(Feature.latest());

    private static final Pattern TEXT =
            Pattern.compile("(\\d{1,4})\\.(\\d{1,4})(?:\\.[^+]*)?(?:\\+(\\d{1,4})\\.actd-(.+)|\\+.*)?");
    private static final Comparator<ServerVersion> ORDER = Comparator.comparingInt(ServerVersion::major)
            .thenComparingInt(ServerVersion::minor)
            .thenComparingInt(ServerVersion::level);

    /** Creates a version without actd features. */
    public ServerVersion(int major, int minor) {
        this(major, minor, 0, "");
    }

    /**
     * Parses {@code 3.6.0}, {@code 3.6}, or the result of {@link #toString}.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static ServerVersion parse(String text) {
        var matcher = TEXT.matcher(text);
        if (!matcher.matches()) throw new IllegalArgumentException("not a version: " + text);
        int major = Integer.parseInt(matcher.group(1));
        int minor = Integer.parseInt(matcher.group(2));
        var level = matcher.group(3);
        if (level == null) return new ServerVersion(major, minor);
        return new ServerVersion(major, minor, Integer.parseInt(level), Objects.requireNonNull(matcher.group(4)));
    }

    /** Like {@link #parse}, but returns {@link #LOWEST} for any other text, such as that of an undecided version. */
    public static ServerVersion parseOrLowest(String text) {
        return TEXT.matcher(text).matches() ? parse(text) : LOWEST;
    }

    /** Returns the first version that has the feature. */
    public static ServerVersion of(Feature feature) {
        return new ServerVersion(3, 7, feature.level(), feature.since());
    }

    /** Returns whether a server of this version supports the feature. */
    public boolean has(Feature feature) {
        return level >= feature.level();
    }

    /** Returns whether this is the version of a release of actd before {@link #OLDEST_PEER}. */
    public boolean isOutdated() {
        return level > 0 && level < OLDEST_PEER.level;
    }

    @Override
    public int compareTo(ServerVersion other) {
        return ORDER.compare(this, other);
    }

    /** Returns the version as reported to clients, e.g. {@code 3.7.0}. */
    public String toEtcdVersion() {
        return major + "." + minor + ".0";
    }

    /**
     * Returns the version as sent to peers and stored, e.g. {@code 3.7.0+13.actd-0.2.0}. etcd's tools read it as a
     * plain etcd version.
     */
    @Override
    public String toString() {
        return level == 0 ? toEtcdVersion() : toEtcdVersion() + "+" + level + ".actd-" + release;
    }
}
