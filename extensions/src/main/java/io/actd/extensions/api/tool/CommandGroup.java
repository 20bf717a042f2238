package io.actd.extensions.api.tool;

/** A command that only groups subcommands, e.g. {@code member}. Without a subcommand it shows its help. */
public abstract class CommandGroup extends LocalCommand {

    @Override
    protected final void run() {
        spec().commandLine().usage(spec().commandLine().getOut());
    }
}
