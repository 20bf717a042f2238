// Gets an ID token by the authorization code flow with PKCE (RFC 7636), as a public client.
//
// The console opens this page in a new window with #channel=NAME, and the issuer sends that window back here. The page posts
// { name, token } or { error } to the BroadcastChannel NAME, which only this origin can hear. It closes at the console's reply.
const PENDING = 'actd.oidc';
const TIMEOUT_MILLIS = 30_000;
const REDIRECT_URI = location.origin + location.pathname;

const base64url = bytes => btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');

const random = () => base64url(crypto.getRandomValues(new Uint8Array(32)));

async function readConfig() {
  const response = await fetch('config', { signal: AbortSignal.timeout(TIMEOUT_MILLIS) }).catch(() => null);
  if (!response?.ok) throw new Error('The member does not respond.');
  const config = await response.json();
  if (!config.tokenEndpoint) throw new Error(`This member has not found the login of ${config.issuer}. Its log says why. Passwords still work.`);
  return config;
}

async function goToIssuer(channel) {
  const { authorizationEndpoint, clientId, scope } = await readConfig();
  const state = random(), nonce = random(), verifier = random();
  sessionStorage.setItem(PENDING, JSON.stringify({ channel, state, nonce, verifier }));
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(verifier));
  const request = {
    response_type: 'code',
    // A browser sends a fragment to no server, so no proxy can log the code.
    response_mode: 'fragment',
    client_id: clientId,
    redirect_uri: REDIRECT_URI,
    scope,
    state,
    nonce,
    code_challenge: base64url(new Uint8Array(digest)),
    code_challenge_method: 'S256',
  };
  const url = new URL(authorizationEndpoint);
  for (const [name, value] of Object.entries(request)) url.searchParams.set(name, value);
  location.replace(url);
}

/** Returns { name, token }. The member checks both when the console uses them. */
async function finish(response, { state, nonce, verifier }) {
  if (response.get('state') !== state) throw new Error('The response of the issuer belongs to another login. Try again.');
  if (!response.has('code')) throw refusal(Object.fromEntries(response));
  const config = await readConfig();
  const token = await redeem(config, response.get('code'), verifier);
  const claims = claimsOf(token);
  if (claims?.nonce !== nonce) throw new Error('The token of the issuer is unreadable, or belongs to another login.');
  return { name: config.userPrefix + claim(claims, config.userClaim), token };
}

async function redeem({ tokenEndpoint, clientId }, code, verifier) {
  const body = new URLSearchParams({ grant_type: 'authorization_code', client_id: clientId, redirect_uri: REDIRECT_URI, code, code_verifier: verifier });
  const request = { method: 'POST', body, credentials: 'omit', redirect: 'error', signal: AbortSignal.timeout(TIMEOUT_MILLIS) };
  const response = await fetch(tokenEndpoint, request).catch(() => null);
  if (!response) throw new Error(`${tokenEndpoint} does not respond, or does not allow the origin ${location.origin}.`);
  const result = await response.json().catch(() => ({}));
  if (!response.ok) throw refusal({ error: `HTTP status ${response.status}`, ...result });
  if (!result.id_token) throw new Error('The issuer has sent no ID token.');
  return result.id_token;
}

const refusal = ({ error = 'no reason', error_description }) =>
  new Error(`The issuer has refused the login: ${error}${error_description ? ` (${error_description})` : ''}`);

/** Returns null unless the token is a JWT. */
function claimsOf(token) {
  try {
    const payload = atob(token.split('.')[1].replaceAll('-', '+').replaceAll('_', '/'));
    return JSON.parse(new TextDecoder().decode(Uint8Array.from(payload, byte => byte.charCodeAt(0))));
  } catch {
    return null;
  }
}

/** A name that begins with a slash is a JSON pointer, as in Claims.java. */
function claim(claims, name) {
  if (!name.startsWith('/')) return claims[name];
  return name.split('/').slice(1).reduce((value, step) => value?.[step.replaceAll('~1', '/').replaceAll('~0', '~')], claims);
}

function show(text) {
  document.querySelector('p').textContent = text;
}

function report(channelName, outcome) {
  show(outcome.error ?? 'Close this window, and return to the console.');
  const channel = new BroadcastChannel(channelName);
  channel.onmessage = () => close();
  channel.postMessage(outcome);
}

// Some issuers respond in the query, whatever they are asked for.
const parameters = new URLSearchParams(`${location.search.slice(1)}&${location.hash.slice(1)}`);
history.replaceState(null, '', location.pathname);
const pending = JSON.parse(sessionStorage.getItem(PENDING));
sessionStorage.removeItem(PENDING);
// The issuer's pages must not be able to navigate the console.
window.opener = null;

if (parameters.has('channel')) {
  const channel = parameters.get('channel');
  goToIssuer(channel).catch(error => report(channel, { error: error.message }));
} else if (pending) {
  report(pending.channel, await finish(parameters, pending).catch(error => ({ error: error.message })));
} else {
  show('No login is in progress in this window. Begin one in the console.');
}
