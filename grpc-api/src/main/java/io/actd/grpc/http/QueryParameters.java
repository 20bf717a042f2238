package io.actd.grpc.http;

import java.util.HashSet;
import java.util.Set;
import org.apache.pekko.http.javadsl.model.Query;

/** Reads repeatable query parameters. */
final class QueryParameters {
    private QueryParameters() {}

    static Set<String> all(Query query, String name) {
        var values = new HashSet<String>();
        for (var keyValue : query.toList()) {
            if (keyValue.first().equals(name)) values.add(keyValue.second());
        }
        return values;
    }

    static boolean has(Query query, String name) {
        return query.get(name).isPresent();
    }
}
