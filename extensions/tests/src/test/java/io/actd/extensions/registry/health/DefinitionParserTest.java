package io.actd.extensions.registry.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.net.HostAndPort;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DefinitionParserTest {
    @Test
    void onlyAType_probesTheInstanceWithDefaults() {
        var probe = new Probe(
                Probe.Type.HTTP,
                HostAndPort.fromParts("::1", 80),
                "/",
                Map.of(),
                Probe.Tls.OFF,
                "::1",
                Duration.ofSeconds(5));
        assertEquals(
                new Definition.Valid(probe, Duration.ofSeconds(10), 1, 3), parse("web/[::1]:80", "{'type':'http'}"));
    }

    @Test
    void allFields_overrideTheDefaults() {
        var probe = new Probe(
                Probe.Type.GRPC,
                HostAndPort.fromParts("db", 9),
                "a.B",
                Map.of(),
                Probe.Tls.UNVERIFIED,
                "db",
                Duration.ofMillis(500));
        assertEquals(
                new Definition.Valid(probe, Duration.ofMinutes(1), 2, 4),
                parse(
                        "web/10.0.0.7:80",
                        "{'type':'grpc','target':'db:9','service':'a.B','tls':true,'tls_skip_verify':true,"
                                + "'interval':'1m','timeout':'500ms','success_threshold':2,'failure_threshold':4}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ``                                      | not a JSON object
            [1]                                     | not a JSON object
            {'type':'tcp'} x                        | not a JSON object
            {'type':'script'}                       | type must be http, tcp or grpc
            {'type':1}                              | type must be a string
            {'type':'http','meth\\nod':'POST'}      | unknown field "meth?od"
            {'type':'tcp','path':'/'}               | path needs the type http
            {'type':'tcp','tls':true}               | tls needs the type http or grpc
            {'type':'http','tls':'yes'}             | tls must be true or false
            {'type':'http','path':'/\\r\\nX: y'}    | path must be the path of a URL, such as /health
            {'type':'http','path':'http://other/'}  | path must be the path of a URL, such as /health
            {'type':'grpc','headers':{}}            | headers needs the type http
            {'type':'http','headers':['a']}         | headers must be an object of at most 16 fields
            {'type':'http','headers':{'a b':''}}    | a header name is invalid
            {'type':'http','headers':{'a':'\\nb:'}} | a header value is not a string of printable ASCII
            {'type':'http','headers':{'a':1}}       | a header value is not a string of printable ASCII
            {'type':'http','headers':{'a':'','A':''}} | a header is repeated
            {'type':'http','headers':{'Upgrade':''}} | the header Upgrade cannot be set
            {'type':'http','tls_server_name':'a'}   | tls_server_name needs tls
            {'type':'http','tls':true,'tls_server_name':'a..b'} | tls_server_name must be a host name
            {'type':'tcp','target':'a'}             | target must be HOST:PORT
            {'type':'tcp','target':'a:65536'}       | target must be HOST:PORT
            {'type':'tcp','interval':'999ms'}       | interval must be a duration from "1s" to "24h0m0s"
            {'type':'tcp','timeout':5}              | timeout must be a duration from "10ms" to "30s"
            {'type':'tcp','failure_threshold':0}    | failure_threshold must be a number from 1 to 100
            """)
    void malformedValue_isInvalidWithAReason(String json, String reason) {
        assertEquals(new Definition.Invalid("invalid check: " + reason), parse("web/10.0.0.7:80", json));
    }

    @Test
    void largeValue_isInvalid() {
        assertEquals(
                new Definition.Invalid("invalid check: larger than 4096 bytes"),
                parse("web/a:1", "{'type':'tcp'}" + " ".repeat(4096)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "web", "web/", "/a:1", "web/a", "web/x/a:1"})
    void keyWithoutNameAndAddress_isInvalid(String id) {
        assertEquals(
                new Definition.Invalid("invalid check: the key must end with NAME/HOST:PORT"),
                parse(id, "{'type':'tcp'}"));
    }

    private static Definition parse(String id, String json) {
        return DefinitionParser.parse(ByteString.copyFromUtf8(id), ByteString.copyFromUtf8(json.replace('\'', '"')));
    }
}
