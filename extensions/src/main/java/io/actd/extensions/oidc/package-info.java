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
 * <p>Only the thread of {@code IssuerKeys} talks to the issuer. Nothing here is replicated.
 */
@NullMarked
package io.actd.extensions.oidc;

import org.jspecify.annotations.NullMarked;
