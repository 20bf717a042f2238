package io.actd.cli.actdctl;

import io.actd.cli.common.CommandException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Prompts for passwords. Without a terminal, reads one line of standard input per prompt. */
final class PasswordPrompt {
    private PasswordPrompt() {}

    @SuppressWarnings("SystemConsoleNull") // it is null without a terminal
    static String read(String prompt) {
        var console = System.console();
        if (console == null) return readLine();
        var typed = console.readPassword("%s", prompt);
        return typed == null ? failNoInput() : new String(typed);
    }

    /** Reads one line without buffering, because another password may follow. */
    private static String readLine() {
        var line = new ByteArrayOutputStream();
        try {
            for (int next = System.in.read(); next != '\n'; next = System.in.read()) {
                if (next >= 0) line.write(next);
                else if (line.size() == 0) return failNoInput();
                else break;
            }
        } catch (IOException e) {
            return failNoInput();
        }
        return line.toString(StandardCharsets.UTF_8);
    }

    private static String failNoInput() {
        throw CommandException.badArguments("a password is required, but no input is available: use --password");
    }

    static String readNew(String user) {
        var password = read("Password of " + user + ": ");
        if (!password.equals(read("Type password of " + user + " again for confirmation: "))) {
            throw CommandException.badArguments("given passwords are different");
        }
        return password;
    }
}
