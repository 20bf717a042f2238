package io.actd.extensions.oidc;

import java.net.URI;

/** The https URLs at which a browser logs a person in, and at which it then exchanges the code for a token. */
record LoginEndpoints(URI authorization, URI token) {
    /** Returns the token endpoint as a source of a Content Security Policy, which has no query and no separator. */
    String tokenSource() {
        var url = URI.create(token.toASCIIString());
        var path = url.getRawPath().replace(";", "%3B").replace(",", "%2C");
        return "https://" + url.getRawAuthority() + path;
    }
}
