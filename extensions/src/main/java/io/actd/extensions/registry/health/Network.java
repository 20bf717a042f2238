package io.actd.extensions.registry.health;

import com.google.common.net.InetAddresses;
import java.math.BigInteger;
import java.net.InetAddress;

/**
 * An IPv4 or IPv6 network.
 *
 * @param prefixBits the number of leading bits that its addresses share with {@code base}
 */
public record Network(InetAddress base, int prefixBits) {
    /** @throws IllegalArgumentException if the prefix is negative, or longer than the address */
    public Network {
        if (prefixBits < 0 || prefixBits > base.getAddress().length * Byte.SIZE) {
            throw new IllegalArgumentException("invalid prefix length " + prefixBits);
        }
    }

    /**
     * Parses CIDR notation, such as {@code 10.0.0.0/8} or {@code fd00::/8}.
     *
     * @throws IllegalArgumentException for any other text
     */
    public static Network parse(String cidr) {
        int slash = cidr.indexOf('/');
        if (slash < 0) throw new IllegalArgumentException("no prefix length");
        return new Network(
                InetAddresses.forString(cidr.substring(0, slash)), Integer.parseInt(cidr.substring(slash + 1)));
    }

    boolean contains(InetAddress address) {
        var own = base.getAddress();
        var other = address.getAddress();
        var difference = new BigInteger(1, own).xor(new BigInteger(1, other));
        return own.length == other.length && difference.bitLength() <= own.length * Byte.SIZE - prefixBits;
    }
}
