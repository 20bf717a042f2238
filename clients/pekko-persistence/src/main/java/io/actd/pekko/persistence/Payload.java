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

/**
 * A serialized object with its metadata.
 *
 * @param time when it was written, in epoch milliseconds
 * @param tag the tag of a durable state; empty for none
 * @param serializer the serializer's ID in the actor system's configuration; 0 if there is no object
 * @param revision the revision that the writer gave a durable state; 0 for snapshots and in format version 1
 * @param writer the random ID of the plugin instance that wrote a durable state
 */
record Payload(long time, String tag, int serializer, String manifest, Bytes object, long revision, long writer) {
    private static final byte FORMAT_VERSION = 2;

    static Payload none(String tag) {
        return new Payload(System.currentTimeMillis(), tag, 0, "", Bytes.EMPTY, 0, 0);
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
                0);
    }

    Payload asState(long newRevision, long newWriter) {
        return new Payload(time, tag, serializer, manifest, object, newRevision, newWriter);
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
            out.writeByte(FORMAT_VERSION);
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
            if (formatVersion > FORMAT_VERSION)
                throw new IOException("written by a newer version, layout " + formatVersion);
            long revision = formatVersion >= 2 ? in.readLong() : 0;
            long writer = formatVersion >= 2 ? in.readLong() : 0;
            return new Payload(
                    in.readLong(),
                    in.readUTF(),
                    in.readInt(),
                    in.readUTF(),
                    Bytes.of(in.readAllBytes()),
                    revision,
                    writer);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
