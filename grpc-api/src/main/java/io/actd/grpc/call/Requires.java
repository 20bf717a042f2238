package io.actd.grpc.call;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** What the {@link CallPipeline} checks before it calls this method of a service. Every RPC must have it. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Requires {
    /** The callers that are admitted while auth is enabled. */
    Permission value();

    /** False if learners serve the method too, or if the method decides (spec M-14). */
    boolean voter() default true;
}
