/**
 * TLS for clients and peers. The entry point, {@link io.actd.node.tls.TlsContext}, turns PEM files into
 * {@link javax.net.ssl.SSLEngine}s and reloads the files when they change.
 */
@NullMarked
package io.actd.node.tls;

import org.jspecify.annotations.NullMarked;
