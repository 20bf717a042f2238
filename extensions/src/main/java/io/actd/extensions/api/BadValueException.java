package io.actd.extensions.api;

/** Thrown if a string is not a valid value of a flag's type. The message gives the reason but not the flag's name. */
public final class BadValueException extends Exception {
    /** Creates an exception whose message is shown to the operator after the flag's name. */
    public BadValueException(String message) {
        super(message);
    }
}
