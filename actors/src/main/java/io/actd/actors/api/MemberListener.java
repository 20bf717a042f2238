package io.actd.actors.api;

/** Observes the events of a member's actors. */
public interface MemberListener {}
