/**
 * Accepts the tokens of one OpenID Connect issuer, such as a company's login or Kubernetes, and gives their bearers the
 * roles that the operator has mapped to their claims.
 *
 * <pre>
 *   call → OidcTokens (cache) → TokenVerifier → RoleMapping ← RolesFile
 *                                     ↑
 *                                IssuerKeys ← IssuerClient ← issuer
 * </pre>
 *
 * <p>{@code LoginPage} serves the page with which the console gets a token. In a member, only the threads of
 * {@code IssuerKeys} and {@code LoginDiscovery} talk to the issuer. Nothing here is replicated.
 */
@NullMarked
package io.actd.extensions.oidc;

import org.jspecify.annotations.NullMarked;
