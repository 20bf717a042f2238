/**
 * The entry points: {@link io.actd.node.Main} for the standalone server and {@link io.actd.node.Actd} for embedding.
 * {@code flag} parses the settings, {@code config} validates them, and {@code server} starts and stops the member.
 */
@NullMarked
package io.actd.node;

import org.jspecify.annotations.NullMarked;
