package io.actd.pekko.persistence;

/** Another worker or an operator has changed a worker's offset. That is no failure: the worker continues from there. */
final class OffsetChangedException extends RuntimeException {
    OffsetChangedException(String message) {
        super(message);
    }
}
