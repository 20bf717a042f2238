package io.actd.extensions.api.tool;

import io.actd.extensions.api.SavedText;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Prompts for passwords. Without a terminal, reads one line of standard input per prompt. */
public final class PasswordPrompt {
    /** Kept, because it reads ahead, and another password may follow. */
    private @Nullable SavedText input;

    @SuppressWarnings("SystemConsoleNull") // it is null without a terminal
    public String read(String prompt) {
        var console = System.console();
        if (console == null) return readLine();
        var typed = console.readPassword("%s", prompt);
        return typed == null ? failNoInput() : new String(typed);
    }

    /** Reads a password from standard input, without a prompt. */
    public String readLine() {
        if (input == null) input = new SavedText(System.in);
        try {
            var line = input.readLine();
            return line == null ? failNoInput() : line;
        } catch (IOException e) {
            throw CommandException.badArguments("cannot read a password from standard input: " + e.getMessage());
        }
    }

    private static String failNoInput() {
        throw CommandException.badArguments("a password is required, but no input is available: use --password");
    }

    public String readNew(String user) {
        var password = read("Password of " + user + ": ");
        if (!password.equals(read("Type password of " + user + " again for confirmation: "))) {
            throw CommandException.badArguments("given passwords are different");
        }
        return password;
    }
}
