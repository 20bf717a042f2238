/**
 * Verifies certificates for members, tools and the Java client, with the verdict of Go's {@code crypto/x509} and
 * therefore of etcd.
 *
 * <pre>
 *   CaTrustManager → CertificateNames      is the leaf valid for the host?
 *                  → ChainSearch           which chains lead to a trusted certificate?
 *                      → Algorithms        are the keys and signatures strong enough?
 *                      → ChainValidator    does one of the chains keep the limits of all its certificates?
 *                          → NameConstraints
 * </pre>
 */
@NullMarked
package io.actd.protocol.x509;

import org.jspecify.annotations.NullMarked;
