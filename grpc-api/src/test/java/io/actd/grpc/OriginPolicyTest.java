package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.actd.protocol.OriginPolicy;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The requests of browsers and other clients, as they arrive at port 2379 without TLS. Each row has a description, the
 * method, the host and the other headers.
 */
class OriginPolicyTest {
    private static final String AGENT = "User-Agent=Mozilla/5.0 (X11; Linux x86_64) Gecko/20100101 Firefox/140.0";
    private static final OriginPolicy POLICY =
            new OriginPolicy(Set.of("http://listed.example:8080"), Set.of("M1.example"));

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            curl                    | true  | POST | any.example:2379  | User-Agent=curl/8
            socket library          | true  | GET  | any.example:2379  | Origin=http://any.example:2379 Sec-WebSocket-Key=k
            own page                | true  | POST | m1.example:2379   | DIRECT Origin=https://m1.example:2379 Sec-Fetch-Site=same-origin
            socket of own page      | true  | GET  | m1.example:2379   | DIRECT Origin=https://m1.example:2379 Sec-WebSocket-Key=k
            address bar             | true  | GET  | m1.example:2379   | DIRECT Sec-Fetch-Site=none
            listed origin           | false | POST | m1.example:2379   | DIRECT Origin=http://listed.example:8080 Sec-Fetch-Site=cross-site
            another port            | false | POST | m1.example:2379   | DIRECT Origin=https://m1.example Sec-Fetch-Site=same-site
            link                    | false | GET  | m1.example:2379   | DIRECT Sec-Fetch-Site=cross-site Sec-Fetch-Dest=document
            browser extension       | false | POST | m1.example:2379   | DIRECT Origin=chrome-extension://a Sec-Fetch-Site=none
            cross-site socket       | false | GET  | m1.example:2379   | Origin=https://page.example Sec-WebSocket-Key=k
            page without TLS        | false | GET  | m1.example:2379   | DIRECT Origin=http://m1.example:2379 Sec-WebSocket-Key=k
            sandboxed frame         | false | POST | m1.example:2379   | Origin=null
            script in old browser   | false | GET  | m1.example:2379   | DIRECT
            header of the console   | false | POST | m1.example:2379   | DIRECT Origin=https://page.example Actd-Same-Origin=1
            rebinding with wildcard | false | POST | page.example:2379 | DIRECT Origin=https://page.example:2379 Sec-Fetch-Site=same-origin
            """)
    void clientCertificate_countsUnlessAForeignPageMayUseIt(
            String description, boolean counts, String method, String host, String headers) {
        var request = request(method, host, headers, true);
        var anyOrigin = new OriginPolicy(Set.of(OriginPolicy.ANY), Set.of("m1.example"));

        assertEquals(counts, POLICY.allowsAmbientCredentials(request));
        assertEquals(counts, anyOrigin.allowsAmbientCredentials(request));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            cross-site post         | POST | 127.0.0.1:2379    | DIRECT Origin=https://page.example Sec-Fetch-Site=cross-site
            post to an address      | POST | 10.0.0.5:2379     | DIRECT Origin=http://page.example
            another local port      | POST | localhost:2379    | DIRECT Origin=http://localhost:3000 Sec-Fetch-Site=same-site
            sandboxed frame         | POST | 10.0.0.5:2379     | DIRECT Origin=null
            image                   | GET  | localhost:2379    | DIRECT Sec-Fetch-Site=cross-site Sec-Fetch-Dest=image
            cross-site socket       | GET  | localhost:2379    | Origin=https://page.example Sec-WebSocket-Key=k
            socket of another port  | GET  | localhost:2379    | Origin=http://localhost:3000 Sec-WebSocket-Key=k
            cross-site to a proxy   | POST | 127.0.0.1:2379    | BROWSER Origin=http://page.example X-Forwarded-Host=ui.example
            rebinding post          | POST | page.example:2379 | Origin=http://page.example:2379
            rebinding get           | GET  | page.example:2379 | DIRECT
            rebinding, false agent  | GET  | page.example:2379 | User-Agent=curl/8 Accept-Language= Connection=keep-alive
            rebinding socket        | GET  | page.example:1234 | BROWSER Origin=http://page.example:1234 Sec-WebSocket-Key=k
            rebinding as console    | POST | page.example:2379 | DIRECT Origin=http://page.example:2379 Actd-Same-Origin=1
            rebinding, port forward | GET  | page.example:1234 | DIRECT X-Forwarded-For=10.0.0.1 X-Forwarded-Host=localhost
            rebinding, own proxy    | GET  | page.example:2379 | BROWSER Via=proxy
            name like an address    | GET  | 127.0.0.1.example | DIRECT
            name like localhost     | GET  | localhost.example | DIRECT
            absolute name           | GET  | example.:2379     | DIRECT
            """)
    void foreignPage_isRefused(String description, String method, String host, String headers) {
        assertNotNull(POLICY.refusal(request(method, host, headers, false)));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            localhost               | POST | localhost:2379      | DIRECT Origin=http://localhost:2379 Sec-Fetch-Site=same-origin
            address                 | POST | 10.0.0.5:2379       | DIRECT Origin=http://10.0.0.5:2379
            IPv6 address            | GET  | [::ffff:1.2.3.4]:80 | DIRECT
            name of the member      | POST | m1.example:2379     | DIRECT Origin=http://m1.example:2379
            name of a container     | GET  | actd:2379           | DIRECT
            port forward            | POST | 127.0.0.1:1234      | DIRECT Origin=http://127.0.0.1:1234
            link                    | GET  | localhost:2379      | DIRECT Sec-Fetch-Site=cross-site Sec-Fetch-Dest=document
            listed origin           | POST | other.example:2379  | DIRECT Origin=http://listed.example:8080
            host of a listed origin | GET  | listed.example:8080 | DIRECT
            proxy with TLS          | POST | ui.example:2379     | DIRECT Origin=https://ui.example:2379 Sec-Fetch-Site=same-origin
            proxy keeps the host    | POST | ui.example          | BROWSER Origin=http://ui.example Connection=close
            proxy replaces the host | POST | 127.0.0.1:2379      | BROWSER Origin=http://ui.example Actd-Same-Origin=1
            proxy tells the host    | POST | 127.0.0.1:2379      | BROWSER Origin=http://ui.example X-Forwarded-Host=ui.example
            """)
    void ownOrListedPage_isServed(String description, String method, String host, String headers) {
        assertNull(POLICY.refusal(request(method, host, headers, false)));
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            curl                 | POST | User-Agent=curl/8.5.0
            Python's requests    | POST | User-Agent=python-requests/2.32 Connection=keep-alive
            Node's fetch         | POST | User-Agent=node Accept-Language=* Sec-Fetch-Mode=cors Connection=keep-alive
            Node's WebSocket     | GET  | User-Agent=node Accept-Language=* Sec-Fetch-Mode=websocket Sec-WebSocket-Key=k
            PowerShell           | GET  | User-Agent=Mozilla/5.0_(Windows_NT_10.0)_PowerShell/7.4.0
            server as the origin | GET  | Origin=http://any.example:2379 Sec-WebSocket-Key=k
            URL as the origin    | GET  | Origin=http://localhost/ Sec-WebSocket-Key=k
            """)
    void otherClient_isServedUnderAnyName(String description, String method, String headers) {
        assertNull(POLICY.refusal(request(method, "any.example:2379", headers, false)));
    }

    @Test
    void browserOverTls_isServedUnderAnyName() {
        assertNull(POLICY.refusal(request("POST", "any.example:2379", "DIRECT Origin=https://any.example:2379", true)));
    }

    @Test
    void allOriginsListed_refusesNothing() {
        var open = new OriginPolicy(Set.of(OriginPolicy.ANY), Set.of());
        assertNull(open.refusal(request("POST", "page.example:2379", "DIRECT Origin=null", false)));
    }

    /** BROWSER stands for the headers that every browser sends, and DIRECT also for the one that a proxy removes. */
    private static OriginPolicy.Request request(String method, String host, String headers, boolean tls) {
        var values = new TreeMap<String, @Nullable String>(String.CASE_INSENSITIVE_ORDER);
        var expanded = headers.replace("DIRECT", "BROWSER Connection=keep-alive")
                .replace("BROWSER", AGENT.replace(' ', '_') + " Accept-Language=en");
        for (var header : expanded.split(" ")) {
            var parts = header.split("=", 2);
            values.put(parts[0], parts[1]);
        }
        return new OriginPolicy.Request(method, values::get, host, tls, 2379);
    }
}
