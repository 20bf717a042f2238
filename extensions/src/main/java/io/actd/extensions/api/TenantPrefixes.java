package io.actd.extensions.api;

import com.google.protobuf.ByteString;
import io.actd.statemachine.operation.State;
import java.util.List;

/**
 * Tells which prefixes of keys belong to different tenants. One extension provides it, and others
 * {@link MemberSetup#find} it.
 */
@FunctionalInterface
public interface TenantPrefixes {
    /** Returns the prefixes in ascending order. One may contain others. */
    List<ByteString> in(State state);
}
