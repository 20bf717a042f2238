// The login with a company's account. The page /oidc/ gets the token in a window of its own, so that this one keeps its edits.
import { html, useEffect, useMemo, useState } from './lib/preact.js';
import { loginWithToken } from './api.js';
import { ErrorNotice } from './components.js';

const RETRY_MILLIS = 2000;

/** Returns the issuer's URL, or null if the member has none for the console. It asks until the member responds. */
function useIssuer() {
  const [issuer, setIssuer] = useState(null);
  useEffect(() => {
    const aborter = new AbortController();
    async function ask() {
      const response = await fetch('../oidc/config', { signal: aborter.signal });
      if (response.status !== 404) setIssuer((await response.json()).issuer);
    }
    const keepAsking = () => ask().catch(() => aborter.signal.aborted || setTimeout(keepAsking, RETRY_MILLIS));
    keepAsking();
    return () => aborter.abort();
  }, []);
  return issuer;
}

export function SingleSignOn() {
  const issuer = useIssuer();
  if (!issuer) return null;
  const { host } = new URL(issuer);
  return isSecureContext ? html`<${IssuerLogin} host=${host} />` : html`<p class="muted">A login with ${host} needs https.</p>`;
}

/** The button stays enabled, because a page cannot always tell that the user has closed the window. */
function IssuerLogin({ host }) {
  const [error, setError] = useState(null);
  const channel = useMemo(() => new BroadcastChannel(crypto.randomUUID()), []);
  useEffect(() => {
    channel.onmessage = ({ data }) => {
      if (!data.token && !data.error) return;
      channel.postMessage({ received: true });
      if (data.error) setError(new Error(data.error));
      else loginWithToken(data.name, data.token).catch(error => setError(explain(error)));
    };
    return () => channel.close();
  }, []);
  function start() {
    const opened = open(`../oidc/#channel=${channel.name}`, '_blank', 'popup,width=520,height=720');
    setError(opened ? null : new Error('The browser has blocked the window for the login. Allow pop-ups for this page.'));
  }
  return html`<button type="button" onClick=${start}>Log in with ${host}</button><${ErrorNotice} error=${error} />`;
}

const explain = error =>
  error.tokenRejected ? new Error('The member has refused the token of your account, which may have no role here. Its log says why.') : error;
