package io.actd.extensions.api;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the types of the core that a feature uses although they are no {@link io.actd.protocol.ExtensionApi}. It stands
 * on the top package of the feature, and covers those below it. Only the features that {@code ExtensionApiTest} names
 * may have one.
 */
@Retention(RetentionPolicy.SOURCE)
@Target(ElementType.PACKAGE)
public @interface UsesInternals {
    /** Returns exactly the types that the feature's sources name. */
    Class<?>[] value();
}
