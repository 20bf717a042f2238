package io.actd.protocol;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a type of the core, with its nested types, as meant for extensions. {@code docs/design/internals/extensions.md}
 * explains the rules, and {@code ExtensionApiTest} enforces them. It is no promise to code outside this repository.
 */
@Documented
@Retention(RetentionPolicy.SOURCE)
@Target(ElementType.TYPE)
public @interface ExtensionApi {}
