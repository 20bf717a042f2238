package io.actd.node.config;

import io.actd.actors.peer.transport.TcpNetwork;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.Url;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;

/** Finds the addresses of other processes from {@code --discovery-peer-urls}. */
public final class PeerDiscovery {
    private static final int MAX_ADDRESSES = 256;

    private PeerDiscovery() {}

    /**
     * Returns at most 256 addresses for {@link TcpNetwork#ask}. A host that starts with an underscore names SRV
     * records, and any other stands for all its addresses. A URL that does not resolve is returned as it is, so that
     * dialing it reports the error. Blocks on DNS.
     */
    public static List<String> resolve(List<Url> urls) {
        return urls.stream()
                .flatMap(PeerDiscovery::resolve)
                .distinct()
                .limit(MAX_ADDRESSES)
                .sorted()
                .toList();
    }

    private static Stream<String> resolve(Url url) {
        if (url.unix()) return Stream.of(url.text());
        try {
            if (url.host().startsWith("_")) {
                return SrvRecords.urls(url.host(), url.scheme()).stream().map(Url::text);
            }
            var addresses = InetAddress.getAllByName(url.host());
            return addresses.length == 1
                    ? Stream.of(url.text())
                    : Stream.of(addresses).map(address -> TcpNetwork.at(url.text(), address));
        } catch (IOException | BadValueException e) {
            return Stream.of(url.text());
        }
    }
}
