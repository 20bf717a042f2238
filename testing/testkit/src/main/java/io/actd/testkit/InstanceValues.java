package io.actd.testkit;

import java.util.List;
import java.util.Map;

/** Values under the service prefix, on which all readers of the service registry must agree. */
public final class InstanceValues {
    /** Instances, by their addresses. */
    public static final Map<String, String> VALID = Map.of(
            "10.1.0.1:80", "{\"Op\":0,\"Addr\":\"10.1.0.1:80\",\"Metadata\":{\"weights\":[1,2]}}",
            "10.1.0.2:80", " {\"addr\": \"10.1.0.2:80\", \"port\": []}\n",
            "[fd00:0:0:0:0:0:0:3]:80", "{\"Addr\":\"[fd00:0:0:0:0:0:0:3]:80\"}",
            "web_4.example.com:80", "{\"Addr\":\"web_4.example.com:80\"}");

    /** Values that are no instances. */
    public static final List<String> INVALID = List.of(
            "",
            "10.2.0.1:80",
            "{Addr:\"10.2.0.2:80\"}",
            "{\"Addr\":\"10.2.0.3:80\"} x",
            "{\"host\":\"10.2.0.4\",\"port\":80}",
            "{\"Addr\":\"10.2.0.5:http\"}",
            "{\"Addr\":\"10.2.0.6:65536\"}",
            "{\"Addr\":\"10.2.0.300:80\"}",
            "{\"Addr\":\"http://10.2.0.8:80\"}",
            "{\"Addr\":\"[fe80::1%lo]:80\"}",
            "{\"Addr\":\"[1::2::3]:80\"}",
            "{\"Addr\":\":80\"}",
            "{\"Addr\":80}",
            "{\"Addr\":\"" + "a.".repeat(10_000) + "com:80\"}",
            "{\"Addr\":\"10.2.0.9:80\",\"Metadata\":" + "[".repeat(20_000));

    private InstanceValues() {}
}
