package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializers;
import org.jspecify.annotations.Nullable;

/**
 * A serialized object with its metadata.
 *
 * @param time when it was written, in epoch milliseconds
 * @param tag the tag of a durable state; empty for none
 * @param serializer the serializer's ID in the actor system's configuration; 0 if there is no object
 * @param revision the revision that the writer gave a durable state; 0 for snapshots and in format version 1
 * @param writer the random ID of the plugin instance that wrote a durable state; for a snapshot, see
 *     {@link SnapshotStorage}
 * @param metadata the metadata of a snapshot, such as that of replicated event sourcing, or that of a
 *     {@link StoredState}; null for none
 */
record Payload(
        long time,
        String tag,
        int serializer,
        String manifest,
        Bytes object,
        long revision,
        long writer,
        @Nullable Payload metadata) {
    private static final byte FORMAT_VERSION = 2;
    private static final byte FORMAT_VERSION_WITH_METADATA = 3;

    static Payload none(String tag) {
        return new Payload(System.currentTimeMillis(), tag, 0, "", Bytes.EMPTY, 0, 0, null);
    }

    static Payload of(Serialization serialization, String tag, long time, Object object) {
        var serializer = serialization.findSerializerFor(object);
        return new Payload(
                time,
                tag,
                serializer.identifier(),
                Serializers.manifestFor(serializer, object),
                Bytes.of(serialization.serialize(object).get()),
                0,
                0,
                null);
    }

    Payload asState(long newRevision, long newWriter) {
        return new Payload(time, tag, serializer, manifest, object, newRevision, newWriter, metadata);
    }

    Payload withMetadata(Payload newMetadata) {
        return new Payload(time, tag, serializer, manifest, object, revision, writer, newMetadata);
    }

    boolean isEmpty() {
        return serializer == 0 && object.length() == 0;
    }

    Object object(Serialization serialization) {
        return serialization
                .deserialize(object.toByteArray(), serializer, manifest)
                .get();
    }

    Bytes bytes() {
        var bytes = new ByteArrayOutputStream(object.length() + 64);
        try (var out = new DataOutputStream(bytes)) {
            if (metadata == null) {
                out.writeByte(FORMAT_VERSION);
            } else {
                var nested = metadata.bytes();
                out.writeByte(FORMAT_VERSION_WITH_METADATA);
                out.writeInt(nested.length());
                out.write(nested.toByteArray());
            }
            out.writeLong(revision);
            out.writeLong(writer);
            out.writeLong(time);
            out.writeUTF(tag);
            out.writeInt(serializer);
            out.writeUTF(manifest);
            out.write(object.toByteArray());
        } catch (IOException e) {
            throw new UncheckedIOException(e); // the tag or manifest is too long
        }
        return Bytes.of(bytes.toByteArray());
    }

    static Payload of(Bytes bytes) {
        try (var in = new DataInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
            byte formatVersion = in.readByte();
            if (formatVersion > FORMAT_VERSION_WITH_METADATA) {
                throw new IOException("written by a newer version, layout " + formatVersion);
            }
            var metadata =
                    formatVersion == FORMAT_VERSION_WITH_METADATA ? of(Bytes.of(in.readNBytes(in.readInt()))) : null;
            long revision = formatVersion >= 2 ? in.readLong() : 0;
            long writer = formatVersion >= 2 ? in.readLong() : 0;
            return new Payload(
                    in.readLong(),
                    in.readUTF(),
                    in.readInt(),
                    in.readUTF(),
                    Bytes.of(in.readAllBytes()),
                    revision,
                    writer,
                    metadata);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
