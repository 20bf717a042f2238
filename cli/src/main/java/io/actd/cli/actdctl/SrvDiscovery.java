package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import java.util.ArrayList;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.InitialDirContext;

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

    @SuppressWarnings({"BanJNDI", "JdkObsolete"}) // DNS returns only text; the interface requires a Hashtable
    private static void records(String name, String scheme, List<String> found) {
        var environment = new Hashtable<String, String>();
        environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        try {
            var records = new InitialDirContext(environment)
                    .getAttributes(name, new String[] {"SRV"})
                    .get("SRV");
            for (int i = 0; records != null && i < records.size(); i++) {
                // priority, weight, port, host
                var parts = records.get(i).toString().split(" ");
                found.add(scheme + parts[3].replaceFirst("\\.$", "") + ":" + parts[2]);
            }
        } catch (NamingException e) {
            // there are no such records
        }
    }
}
