package io.actd.pekko.embedded;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.util.Map;
import org.apache.pekko.actor.Address;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EmbeddedSettingsTest {
    private static Map<String, String> flags(String settings) {
        var config = ConfigFactory.load(ConfigFactory.parseString("""
                include "actd-embedded"
                actd.embedded { data-dir = ".", peer-secret-file = secret }
                """ + settings));
        return new EmbeddedSettings(config).flags(new Address("pekko", "shop", "127.0.0.1", 17355));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            actd.embedded.mode = on                           | it must be cluster, temporary or off
            actd.embedded.data-dir = ""                       | needs a directory that outlives it
            actd.embedded.data-dir = unmounted                | unmounted; mount or create it
            actd.embedded.peer-secret-file = ""               | need a shared secret
            actd.embedded.initial-members = [a]               | 3 voters need at least as many names
            actd.embedded.peer-port-offset = 60000            | actd.embedded.peer-port-offset
            actd.endpoints = "10.0.0.1:2379"                  | remove this setting
            actd.tls.certificate = node.crt                   | actd.tls.trusted-ca
            pekko.remote.artery.canonical.port = 0            | needs a fixed port
            pekko.remote.artery.bind.hostname = "0.0.0.0"     | could read and change all data
            pekko.extensions += "io.actd.pekko.ClusterJoin"   | use seed nodes or Cluster Bootstrap
            """)
    void invalidSetting_isExplained(String setting, String explanation) {
        var message = assertThrows(ConfigException.class, () -> flags(setting)).getMessage();
        assertTrue(message.contains(explanation), message);
    }

    @Test
    void arteryBindsAnotherAddress_memberDoesToo() {
        var flags = flags("""
                pekko.remote.artery.bind { hostname = "::", port = 5000 }
                actd.embedded { allow-clients-without-certificate = on, flags.zone = a }
                """);
        assertEquals("http://[::]:6000", flags.get("listen-client-urls"));
        assertEquals("http://127.0.0.1:19355", flags.get("initial-advertise-peer-urls"));
        assertEquals("a", flags.get("zone"));
    }
}
