package io.actd.requests.scheduler;

import com.google.common.base.Ascii;
import com.google.common.net.InetAddresses;
import io.actd.protocol.ExtensionApi;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The unit of fairness: a user, or else a certificate, or else an address.
 *
 * @param id the name of the user, the common name, or the {@link InetAddress}
 */
@ExtensionApi
public record Client(Kind kind, Object id) {
    /** The member's own health checks and DNS server. */
    public static final Client MEMBER = new Client(Kind.MEMBER, "self");

    private static final Client UNIX_SOCKET = new Client(Kind.ADDRESS, "unix");

    /** What identifies a client. */
    public enum Kind {
        USER,
        CERTIFICATE,
        ADDRESS,
        MEMBER
    }

    /** Returns the client at an address, whatever its port; null stands for a Unix socket. */
    public static Client at(@Nullable InetSocketAddress address) {
        return address == null ? UNIX_SOCKET : new Client(Kind.ADDRESS, address.getAddress());
    }

    /** Returns a name such as {@code user:alice} or {@code address:10.0.0.7}. */
    @Override
    public String toString() {
        return Ascii.toLowerCase(kind.name()) + ":"
                + (id instanceof InetAddress ip ? InetAddresses.toAddrString(ip) : id);
    }
}
