package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.Serializers;

/**
 * A serialized object with its metadata.
 *
 * @param time when it was written, in milliseconds since 1970
 * @param tag of a durable state; empty for none
 * @param serializer id of the serializer in the actor system's configuration; 0 if there is no object
 */
record Payload(long time, String tag, int serializer, String manifest, Bytes object) {
    private static final byte LAYOUT = 2;

    static Payload none(String tag) {
        return new Payload(System.currentTimeMillis(), tag, 0, "", Bytes.EMPTY);
    }

    static Payload of(Serialization serialization, String tag, long time, Object object) {
        var serializer = serialization.findSerializerFor(object);
        return new Payload(
                time,
                tag,
                serializer.identifier(),
                Serializers.manifestFor(serializer, object),
                Bytes.of(serialization.serialize(object).get()));
    }

    boolean isNothing() {
        return serializer == 0 && object.length() == 0;
    }

    Object object(Serialization serialization) {
        return serialization
                .deserialize(object.toByteArray(), serializer, manifest)
                .get();
    }

    /** Different at each call, so that a writer can tell its own write from an equal one of another writer. */
    Bytes bytes() {
        var bytes = new ByteArrayOutputStream(object.length() + 64);
        try (var out = new DataOutputStream(bytes)) {
            out.writeByte(LAYOUT);
            out.writeLong(ThreadLocalRandom.current().nextLong());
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
            byte layout = in.readByte();
            if (layout > LAYOUT) throw new IOException("written by a newer version, layout " + layout);
            if (layout >= 2) in.readLong();
            return new Payload(in.readLong(), in.readUTF(), in.readInt(), in.readUTF(), Bytes.of(in.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
