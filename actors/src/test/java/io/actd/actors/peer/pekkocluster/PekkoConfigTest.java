package io.actd.actors.peer.pekkocluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.peer.PeerUrl;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Stream;
import org.apache.pekko.util.Version;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PekkoConfigTest {
    @ParameterizedTest
    @CsvSource({
        "http://a:1 https://b:2,        http://a:1,      false, a,         1",
        "http://etcd_1:1 https://b:2,   https://b:2,     true,  b,         2",
        "unix://a:1 :: http://[::1]:3,  http://[::1]:3,  false, [::1],     3",
        "http://m1.etcd.2024:1,         '',              false, 127.0.0.1, 9"
    })
    void actorSystem_getsTheFirstAddressThatPekkoAccepts(
            String urls, String announced, boolean tls, String host, int port) {
        var config = PekkoConfig.of(new InetSocketAddress("127.0.0.1", 9), List.of(urls.split(" ")), false);
        assertEquals(announced, PekkoConfig.arteryUrl(List.of(urls.split(" ")), false));
        assertEquals(tls, PekkoConfig.arteryHasTls(config));
        assertEquals(host, config.getString("pekko.remote.artery.canonical.hostname"));
        assertEquals(port, config.getInt("pekko.remote.artery.canonical.port"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://etcd_1:2380", "http://stale:2380"})
    void peerPortRequiresTls_arteryRequiresTls(String url) {
        assertTrue(PekkoConfig.arteryHasTls(PekkoConfig.of(new InetSocketAddress("127.0.0.1", 9), List.of(url), true)));
    }

    @ParameterizedTest
    @CsvSource({
        "https://etcd_1:2380, etcd_1, etcd_1",
        "https://m1.etcd.test.:2380, m1.etcd.test., m1.etcd.test",
        "http://[fe80::1%25eth0]:2380, fe80::1%eth0, fe80::1%eth0",
        "unixs:///run/localhost:2380, /run/localhost:2380, localhost"
    })
    void peerUrl_isParsedAsEtcdDoes(String text, String host, String serverName) {
        var url = PeerUrl.parse(text).orElseThrow();
        assertEquals(host, url.host());
        assertEquals(serverName, url.serverName());
    }

    @Test
    void releases_areAcceptedByPekkoAndOrderedAsSemanticVersions() {
        var ascending = Stream.of(
                        "0.2.0",
                        "0.3.0-alpha",
                        "0.3.0-alpha.1",
                        "0.3.0-rc.9",
                        "0.3.0-rc.10",
                        "0.3.0",
                        "0.10.0+build.1",
                        "1.0.0-RC1",
                        "1.0.0")
                .map(release ->
                        Version.apply(PekkoConfig.attributes("", release).getString("pekko.cluster.app-version")))
                .toList();
        for (int i = 0; i < ascending.size(); i++) {
            for (int j = 0; j < ascending.size(); j++) {
                assertEquals(
                        i > j,
                        PekkoConfig.isLater(ascending.get(i), ascending.get(j)),
                        ascending.get(i) + ", " + ascending.get(j));
            }
        }
    }
}
