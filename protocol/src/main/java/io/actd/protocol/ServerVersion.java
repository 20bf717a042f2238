package io.actd.protocol;

import java.util.Comparator;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * The version that a server, or a whole cluster, speaks: that of etcd without the patch level, which other members need not know
 * (spec OP-53), and how many {@link Feature features} of actd beyond it.
 *
 * @param level that of the last feature; 0 for servers that know of none
 * @param release of actd that has it first; empty at level 0
 */
public record ServerVersion(int major, int minor, int level, String release) implements Comparable<ServerVersion> {
    /** The release of etcd whose API this build serves. */
    public static final String ETCD = "3.7.1";

    /** The version of a cluster while not all its members are known (spec MT-17). */
    public static final ServerVersion LOWEST = new ServerVersion(3, 0);

    /** The version of this build. */
    public static final ServerVersion CURRENT =
            new ServerVersion(3, 7, Feature.latest().level(), Feature.latest().since());

    private static final Pattern TEXT =
            Pattern.compile("(\\d{1,4})\\.(\\d{1,4})(?:\\.[^+]*)?(?:\\+(\\d{1,4})\\.actd-(.+)|\\+.*)?");
    private static final Comparator<ServerVersion> ORDER = Comparator.comparingInt(ServerVersion::major)
            .thenComparingInt(ServerVersion::minor)
            .thenComparingInt(ServerVersion::level);

    /** A version without features of actd. */
    public ServerVersion(int major, int minor) {
        this(major, minor, 0, "");
    }

    /**
     * Reads {@code 3.6.0}, {@code 3.6}, or the result of {@link #toString}.
     *
     * @throws IllegalArgumentException if it is anything else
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

    /** Whether a server of this version knows that feature. */
    public boolean has(Feature feature) {
        return level >= feature.level();
    }

    @Override
    public int compareTo(ServerVersion other) {
        return ORDER.compare(this, other);
    }

    /** As clients are told it, e.g. {@code 3.7.0}. */
    public String toEtcdVersion() {
        return major + "." + minor + ".0";
    }

    /**
     * As members tell each other and as it is stored, e.g. {@code 3.7.0+2.actd-0.1.0}: software that knows only etcd reads it as
     * a version of etcd.
     */
    @Override
    public String toString() {
        return level == 0 ? toEtcdVersion() : toEtcdVersion() + "+" + level + ".actd-" + release;
    }
}
