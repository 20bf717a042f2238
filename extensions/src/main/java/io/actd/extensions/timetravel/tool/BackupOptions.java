package io.actd.extensions.timetravel.tool;

import io.actd.extensions.api.tool.ClientCommand;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.DecryptOptions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options with which a command reads the past from a continuous backup. */
public final class BackupOptions {
    static final String ADVICE =
            "To read older history from a continuous backup, add --backup DIRECTORY or --backup s3://BUCKET/PREFIX.";

    @Option(
            names = "--backup",
            paramLabel = "LOCATION",
            description = "reads from this directory or s3:// URL of \"backup run\" instead of the cluster")
    @Nullable
    public String location;

    @Option(
            names = "--series",
            paramLabel = "NAME",
            description = "the series of the backup to use, as \"backup list\" shows it")
    @Nullable
    String series;

    @Mixin
    DecryptOptions decryption = new DecryptOptions();

    /** Returns the backup, or else the history of the cluster. */
    public History open(ClientCommand command) {
        if (location != null) return new BackupHistory(location, series, decryption.keys());
        if (series != null) throw CommandException.badArguments("`--series` requires `--backup`");
        if (decryption.isSet()) throw CommandException.badArguments("`--decrypt-with` requires `--backup`");
        return new ClusterHistory(command);
    }
}
