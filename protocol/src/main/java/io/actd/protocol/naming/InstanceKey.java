package io.actd.protocol.naming;

import java.util.regex.Pattern;

/**
 * {@code SERVICE/ID}, the end of the keys of an instance, of its health check, and of that check's status.
 *
 * @param id unique within the service; actd writes the instance's address, other clients anything without a slash
 */
public record InstanceKey(String service, String id) {
    /** The prefix of instances, unless {@code --service-prefix} sets another. */
    public static final String DEFAULT_PREFIX = "/services/";

    /** The prefix of the definitions of health checks. */
    public static final String CHECK_PREFIX = "/health/checks/";

    /** The prefix of the statuses of health checks. */
    public static final String STATUS_PREFIX = "/health/status/";

    private static final Pattern NAME = Pattern.compile("(?=.{1,253}$)([\\w-]{1,63}\\.)*[\\w-]{1,63}");

    /**
     * Returns the key under which an address is registered.
     *
     * @throws IllegalArgumentException if the service is not a DNS name, or the address is not {@code HOST:PORT}
     */
    public static InstanceKey of(String service, String address) {
        if (!NAME.matcher(service).matches()) {
            throw new IllegalArgumentException("a service name consists of letters, digits, \"-\" and \"_\", "
                    + "in labels of up to 63 characters that \".\" separates: \"" + service + "\"");
        }
        if (!Address.isHostAndPort(address)) throw new IllegalArgumentException("\"" + address + "\" is not HOST:PORT");
        return new InstanceKey(service, address);
    }

    /** Splits a key without its prefix at the last slash. If it has none, the service is empty. */
    public static InstanceKey parse(String path) {
        int slash = path.lastIndexOf('/');
        return new InstanceKey(path.substring(0, Math.max(slash, 0)), path.substring(slash + 1));
    }

    /** Returns whether {@link #of} accepts the service, and the id as its address. */
    public boolean isNameAndAddress() {
        return NAME.matcher(service).matches() && Address.isHostAndPort(id);
    }

    /** Returns the key without its prefix. */
    public String path() {
        return service + "/" + id;
    }
}
