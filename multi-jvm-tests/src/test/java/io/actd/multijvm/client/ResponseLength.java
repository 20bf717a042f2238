package io.actd.multijvm.client;

import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/** Keeps only the length of a response, so that a client needs little memory. */
public final class ResponseLength implements MethodDescriptor.Marshaller<Long> {
    private ResponseLength() {}

    /** Returns the same method, with the length in bytes in place of each response. */
    public static <Q> MethodDescriptor<Q, Long> of(MethodDescriptor<Q, ?> method) {
        return method.toBuilder(method.getRequestMarshaller(), new ResponseLength())
                .build();
    }

    @Override
    public InputStream stream(Long value) {
        return InputStream.nullInputStream();
    }

    @Override
    public Long parse(InputStream stream) {
        try {
            return stream.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
