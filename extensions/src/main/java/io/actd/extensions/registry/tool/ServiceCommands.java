package io.actd.extensions.registry.tool;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandGroup;
import io.actd.extensions.api.tool.GoText;
import io.actd.extensions.api.tool.Table;
import io.actd.grpc.client.RpcException;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.naming.InstanceKey;
import io.actd.protocol.naming.InstanceValue;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "service",
        description = "Manages the instances of services, and their health checks.",
        subcommands = {
            ServiceCommands.Register.class,
            ServiceCommands.ListCommand.class,
            ServiceCommands.Deregister.class
        })
public final class ServiceCommands extends CommandGroup {
    private static final String PENDING_WARNING = "Warning: a pending check has no state, so it publishes no instance. "
            + "Is --health-check-networks set on every member? If so, the leader's log gives the reason.";

    abstract static class ServiceCommand extends ClientCommand {
        @Option(names = "--service-prefix", description = "the members' --service-prefix (default /services/)")
        String prefix = InstanceKey.DEFAULT_PREFIX;

        final ServiceKeys keys() {
            if (!prefix.endsWith("/")) throw badArguments("--service-prefix must end with a slash");
            return new ServiceKeys(this, prefix);
        }
    }

    @Command(
            name = "register",
            customSynopsis = "NAME HOST:PORT",
            description = "Registers an instance. With a check, it is published only while the check passes.",
            footer = {
                "",
                "Examples:",
                "  actdctl service register web 10.0.0.7:80 --http /health",
                "  actdctl service register db 10.0.0.8:5432 --tcp --interval 2s",
                "  actdctl service register cache 10.0.0.9:6379 --ttl 30s"
            })
    static final class Register extends ServiceCommand {
        private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
        private static final int POLLS = 40;

        @Mixin
        CheckOptions check = new CheckOptions();

        @Option(names = "--ttl", description = "removes the instance after this time, unless its lease is kept alive")
        @Nullable
        String ttl;

        @Override
        protected void run() {
            requireArgs(2, 2, "service register takes two arguments: a name and HOST:PORT");
            requireFormat("simple");
            var address = args.get(1);
            var id = id(args.getFirst(), address);
            var definition = check.toJson();
            var keys = keys();
            long lease = ttl == null ? 0 : grant(GoText.ttlSeconds(ttl));
            if (definition == null) {
                keys.deleteIfPermitted(
                        InstanceKey.CHECK_PREFIX, id); // an earlier check would still control the instance
                keys.put(prefix, id, InstanceValue.format(address, Map.of()), lease);
            } else {
                keys.put(InstanceKey.CHECK_PREFIX, id, definition.toString(), lease);
            }
            println("Registered " + id + (lease == 0 ? "" : " with lease " + GoText.leaseId(lease)));
            flush();
            if (definition != null) reportCheck(keys, id);
        }

        private String id(String name, String address) {
            try {
                return InstanceKey.of(name, address).path();
            } catch (IllegalArgumentException e) {
                throw badArguments(String.valueOf(e.getMessage()));
            }
        }

        private long grant(long seconds) {
            var request = LeaseGrantRequest.newBuilder().setTTL(seconds).build();
            return call(LeaseGrpc.getLeaseGrantMethod(), request).getID();
        }

        /** Waits briefly for the first result, so that a check that nobody runs does not go unnoticed. */
        private void reportCheck(ServiceKeys keys, String id) {
            try {
                var instance = keys.instance(id);
                for (int i = 0; i < POLLS && !instance.isSettled(); i++) {
                    LockSupport.parkNanos(POLL_INTERVAL.toNanos());
                    instance = keys.instance(id);
                }
                var output = instance.output().isEmpty() ? "" : ": " + printable(instance.output());
                println("Check is " + instance.status() + output);
                flush();
                if (instance.isPending()) printError(PENDING_WARNING);
            } catch (RpcException e) {
                printError("Warning: cannot read the state of the check: " + e.text());
            }
        }
    }

    @Command(name = "list", customSynopsis = "[NAME]", description = "Lists instances with the state of their checks.")
    static final class ListCommand extends ServiceCommand {
        @Override
        protected void run() {
            requireArgs(0, 1, "service list takes at most one argument: a name");
            requireFormat("simple", "table", "json");
            var instances = keys().instances(args.isEmpty() ? "" : args.getFirst());
            if (format().equals("json")) printJson(instances);
            else printTable(instances);
            flush();
            if (instances.stream().anyMatch(ServiceKeys.Instance::isPending)) printError(PENDING_WARNING);
        }

        private void printJson(List<ServiceKeys.Instance> instances) {
            var json = JsonNodeFactory.instance.arrayNode();
            for (var instance : instances) {
                var fields = json.addObject()
                        .put("service", instance.key().service())
                        .put("address", instance.address())
                        .put("published", instance.published())
                        .put("status", instance.status());
                if (!instance.check().isEmpty()) fields.put("check", instance.check());
                if (!instance.output().isEmpty()) fields.put("output", instance.output());
                if (instance.sinceMillis() != 0) fields.put("since", instance.sinceMillis());
                if (instance.lease() != 0) fields.put("lease", GoText.leaseId(instance.lease()));
            }
            println(json);
        }

        private void printTable(List<ServiceKeys.Instance> instances) {
            var table = new Table("service", "address", "check", "status", "since", "output");
            for (var instance : instances) {
                var since = Instant.ofEpochMilli(instance.sinceMillis()).truncatedTo(ChronoUnit.SECONDS);
                table.row(
                        printable(instance.key().service()),
                        printable(instance.address()),
                        printable(instance.check()),
                        printable(instance.status()),
                        instance.sinceMillis() == 0 ? "" : since.toString(),
                        printable(instance.output()));
            }
            print(table.toString());
        }
    }

    @Command(name = "deregister", customSynopsis = "NAME HOST:PORT", description = "Removes an instance and its check.")
    static final class Deregister extends ServiceCommand {
        @Override
        protected void run() {
            requireArgs(2, 2, "service deregister takes two arguments: a name and HOST:PORT");
            requireFormat("simple");
            var key = new InstanceKey(args.getFirst(), args.get(1));
            if (!keys().remove(key)) throw CommandException.error("instance " + key.path() + " is not registered");
            println("Deregistered " + key.path());
        }
    }

    /** Escapes control characters, because any client can write these keys. */
    private static String printable(String text) {
        return text.codePoints().anyMatch(Character::isISOControl) ? GoText.quote(ByteString.copyFromUtf8(text)) : text;
    }
}
