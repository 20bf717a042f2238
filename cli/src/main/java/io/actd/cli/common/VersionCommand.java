package io.actd.cli.common;

import io.actd.protocol.ServerVersion;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code version}: prints the version in the format of etcd's tools, which scripts parse. */
@Command(name = "version", description = "Prints the version.")
public final class VersionCommand implements Runnable {
    @Spec
    @Nullable
    CommandSpec spec;

    @Override
    public void run() {
        var own = Objects.requireNonNull(spec);
        var version = ServerVersion.CURRENT;
        var out = own.commandLine().getOut();
        out.println(own.root().name() + " version: " + ServerVersion.ETCD);
        out.println("API version: " + version.major() + "." + version.minor());
        out.flush();
    }
}
