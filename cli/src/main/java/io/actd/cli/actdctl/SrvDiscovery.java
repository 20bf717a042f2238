package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import java.util.ArrayList;
import java.util.List;
import org.xbill.DNS.Lookup;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/** Finds endpoints in the SRV records of a domain. */
final class SrvDiscovery {
    private SrvDiscovery() {}

    static List<String> endpoints(String domain, String name) {
        var suffix = name.isEmpty() ? "" : "-" + name;
        var found = new ArrayList<String>();
        records("_etcd-client-ssl" + suffix + "._tcp." + domain, "https://", found);
        records("_etcd-client" + suffix + "._tcp." + domain, "http://", found);
        if (found.isEmpty()) throw CommandException.badArguments("no endpoints found in the SRV records of " + domain);
        return found;
    }

    private static void records(String name, String scheme, List<String> found) {
        try {
            var records = new Lookup(name, Type.SRV).run();
            for (int i = 0; records != null && i < records.length; i++)
                if (records[i] instanceof SRVRecord srv)
                    found.add(scheme + srv.getTarget().toString(true) + ":" + srv.getPort());
        } catch (TextParseException e) {
            throw CommandException.badArguments("invalid domain: " + e.getMessage());
        }
    }
}
