package io.actd.extensions.api.tool;

import io.actd.protocol.ServerVersion;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code version} and {@code --version}: print the version in the format of etcd's tools, which scripts parse. */
@Command(name = "version", description = "Prints the version.")
public final class VersionCommand implements Runnable, IVersionProvider {
    @Spec
    @Nullable
    CommandSpec spec;

    @Override
    public void run() {
        var out = Objects.requireNonNull(spec).commandLine().getOut();
        for (var line : getVersion()) out.println(line);
        out.flush();
    }

    @Override
    public String[] getVersion() {
        var version = ServerVersion.CURRENT;
        return new String[] {
            Objects.requireNonNull(spec).root().name() + " version: " + ServerVersion.ETCD,
            "API version: " + version.major() + "." + version.minor()
        };
    }
}
