package io.actd.pekko.persistence;

/**
 * The type to which {@code reference.conf} binds the serializer of {@link SliceOffset}. Pekko loads each bound type at its start,
 * and the offset itself needs pekko-persistence-query, which an application that only persists may lack.
 */
interface OffsetSerializable {}
