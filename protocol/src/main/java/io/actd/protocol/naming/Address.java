package io.actd.protocol.naming;

import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import java.util.regex.Pattern;

/**
 * Where an instance listens.
 *
 * @param host a host name, or an IP address without brackets
 * @param port 0 if there is none
 */
public record Address(String host, int port) {
    /** The last label is not a number, so that a mistyped IP address is no host name. */
    private static final Pattern HOST_NAME =
            Pattern.compile("(?=.{1,253}\\.?$)([\\w-]{1,63}\\.)*(?!\\d+\\.?$)[\\w-]{1,63}\\.?");

    /** Excludes a scope such as {@code %eth0}, which has no meaning on another host. */
    private static final Pattern IP_CHARACTERS = Pattern.compile("[\\p{XDigit}:.]{2,45}");

    /**
     * Reads {@code HOST}, {@code HOST:PORT} or {@code [IPV6]:PORT}.
     *
     * @throws IllegalArgumentException with the reason, and without the text
     */
    public static Address parse(String text) {
        HostAndPort parts;
        try {
            parts = HostAndPort.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("Addr is not HOST:PORT", e);
        }
        if (!isIpAddress(parts.getHost()) && (text.startsWith("[") || !isHostName(parts.getHost()))) {
            throw new IllegalArgumentException("the host is neither an IP address nor a host name");
        }
        return new Address(parts.getHost(), parts.getPortOrDefault(0));
    }

    /** Returns whether the text is a valid address with a port. */
    public static boolean isHostAndPort(String text) {
        try {
            return parse(text).port() != 0;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns whether the text is an IPv4 or IPv6 address without brackets or a scope. */
    public static boolean isIpAddress(String text) {
        return IP_CHARACTERS.matcher(text).matches() && InetAddresses.isInetAddress(text);
    }

    /** Returns whether the text is a DNS name of letters, digits, hyphens and underscores. */
    public static boolean isHostName(String text) {
        return HOST_NAME.matcher(text).matches();
    }
}
