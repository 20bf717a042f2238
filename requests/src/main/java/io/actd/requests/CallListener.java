package io.actd.requests;

/** Observes the calls of clients. */
public interface CallListener {}
