// Calls the JSON gateway with the user's token, and holds the state that all pages share.
import { fromBase64, intersect, prefixOf, prefixRange, rangeFields } from './bytes.js';

const TIMEOUT_MILLIS = 30_000;
const STATUS_TIMEOUT_MILLIS = 4000;
const POLL_MILLIS = 1000;
const PERMISSION_DENIED = 7;
const UNAVAILABLE = 14;
const UNAUTHENTICATED = 16;
/** The console knows its user only from a login, so the browser's certificate must not name another one. */
const WITHOUT_CERTIFICATE = { 'Grpc-Metadata-Grpcgateway-Accept': '*/*' };
const REQUIRE_LEADER = { 'Grpc-Metadata-hasleader': 'true' };

export const state = {
  /**
   * { name, token, roles, readable, statusOnly, external }; null if authentication is disabled. `readable` is null if all keys are.
   * `statusOnly` is set after a login without a quorum, and `external` after one at an OpenID Connect issuer.
   */
  user: JSON.parse(sessionStorage.getItem('actd.user')),
  needsLogin: false,
  /** { text, tone } about a request whose dialog is gone; shown until it is dismissed. */
  notice: null,
  /** The latest ClusterStatus, and why the call after it failed. */
  status: null,
  statusError: null,
  /** Counts the writes and logins of this page, after which all queries run again. */
  generation: 0,
  onChange() {},
};

/** A new object after each replaceSession(), and null during one. */
let session = {};

export function update(changes) {
  Object.assign(state, changes);
  state.onChange();
}

export const isDenied = error => error.code === PERMISSION_DENIED;

export const isRoot = () => !state.user || state.user.roles.includes('root');

/** Whether the user may do one job, such as 'backup'. */
export const hasRight = right => isRoot() || Boolean(state.user.rights?.includes(right));

/** Posts to /v3/PATH. The error has the gRPC status in `code`, if the member sent one. */
export async function call(path, request = {}, { token = state.user?.token, timeout = TIMEOUT_MILLIS, headers } = {}) {
  const response = await post(path, request, token, AbortSignal.timeout(timeout), headers);
  return JSON.parse(await response.text().catch(noResponse));
}

/** Yields the responses of a streaming method, and fails like call(). A last line that is cut off is dropped. */
export async function* stream(path, request, signal) {
  const token = state.user?.token, sentIn = session;
  const reader = (await post(path, request, token, signal)).body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ; ) {
    const { done, value } = await reader.read().catch(noResponse);
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop();
    for (const line of lines) {
      const { result, error } = JSON.parse(line);
      if (error) throw failure(error, token, sentIn);
      yield result;
    }
  }
}

async function post(path, request, token, signal, moreHeaders) {
  const sentIn = session;
  // A page of another origin cannot send this header, so the member accepts the request even if a proxy replaces the host.
  const headers = { 'Actd-Same-Origin': '1', ...WITHOUT_CERTIFICATE, ...(token && { Authorization: token }), ...moreHeaders };
  const response = await fetch(`../v3/${path}`, { method: 'POST', headers, body: JSON.stringify(request), signal }).catch(noResponse);
  if (response.ok) return response;
  const body = await response.text().catch(noResponse);
  const status = body.startsWith('{') ? JSON.parse(body) : { message: body.trim() || `HTTP status ${response.status}` };
  // A streaming method wraps its status.
  throw failure(status.error?.message ? status.error : status, token, sentIn);
}

function noResponse() {
  throw new Error('The member does not respond.');
}

function failure({ code, message }, token, sentIn) {
  const tokenRejected = code === UNAUTHENTICATED || /user name is empty|revision of auth store is old/.test(message);
  if (tokenRejected && token === state.user?.token && session && sentIn === session) update({ needsLogin: true });
  if (code === PERMISSION_DENIED) syncUser();
  return Object.assign(new Error(message), { code, tokenRejected });
}

export async function write(path, request) {
  try {
    return await call(path, request);
  } finally {
    update({ generation: state.generation + 1 });
  }
}

/** Calls a method whose pages may be empty, until a page has items in `field` or is the last. */
export async function nextPage(path, request, field, signal) {
  for (;;) {
    const page = await call(path, request);
    if (page[field] || !page.next_page_token || signal.aborted) return { ...page, items: page[field] ?? [], next: page.next_page_token };
    request = { ...request, page_token: page.next_page_token };
  }
}

export const decodeKv = kv => kv && { ...kv, key: fromBase64(kv.key), value: fromBase64(kv.value) };

/** Reads this member's copy, which needs no quorum. */
export async function read(range, options = {}) {
  const response = await call('kv/range', { ...rangeFields(range), serializable: true, ...options });
  return { ...response, kvs: (response.kvs ?? []).map(decodeKv) };
}

/** Returns { items, next }: the first key-values of some ranges, which may overlap, from a key on. The default is without values. */
export async function readPage(ranges, from = '\0', size, options = { keys_only: true }) {
  const remaining = ranges.map(range => intersect(range, { key: from, end: '\0' })).filter(Boolean);
  const pages = await Promise.all(remaining.map(range => read(range, { ...options, limit: size + 1 })));
  const byKey = new Map(pages.flatMap(page => page.kvs).map(kv => [kv.key, kv]));
  const keys = [...byKey.keys()].sort();
  return { items: keys.slice(0, size).map(key => byKey.get(key)), next: keys[size] };
}

/** Returns { permissions, right }. An ordinary role has no right. */
export async function readRole(role, options) {
  if (role === 'root') return { permissions: [{ ...prefixRange(''), type: 'READWRITE' }] };
  const { perm = [], right } = await call('auth/role/get', { role }, options);
  const permissions = perm.map(({ key, range_end, permType = 'READ' }) => ({ key: fromBase64(key), end: fromBase64(range_end), type: permType }));
  return { permissions, right };
}

/** The parts of a prefix that the user may read. */
export function readableRanges(prefix) {
  const range = prefixRange(prefix);
  return state.user?.readable?.map(readable => intersect(readable, range)).filter(Boolean) ?? [range];
}

/** Whether one of the user's permissions covers the whole range. */
export const mayRead = range => state.user?.readable?.some(readable => within(range, readable)) ?? true;

export const readablePrefixes = () => readableRanges('').map(prefixOf).filter(prefix => prefix !== null);

/** Returns { token }. */
export const authenticate = (name, password) => call('auth/authenticate', { name, password }, { token: null });

export async function login(name, password) {
  let user;
  try {
    const { token } = await call('auth/authenticate', { name, password }, { token: null, headers: REQUIRE_LEADER });
    user = await readUser(name, token);
  } catch (error) {
    if (error.code !== undefined && error.code !== UNAVAILABLE) throw error;
    const { token } = await call('actd/status-authenticate', { name, password }, { token: null });
    user = { name, token, roles: [], readable: [], statusOnly: true };
  }
  beginSession(user);
}

/** Logs in with the token of an OpenID Connect issuer. The member checks it when it is asked for the user's roles. */
export async function loginWithToken(name, token) {
  beginSession({ ...(await readUser(name, token, REQUIRE_LEADER)), external: true });
}

function beginSession(user) {
  sessionStorage.removeItem('actd.logout');
  setUser(user, { needsLogin: false, statusError: null, generation: state.generation + 1 });
}

/** Whether only the overview works, because the member has had no leader since its start or since the login. */
export const isStatusOnly = () => Boolean(state.status?.starting || state.user?.statusOnly);

/** Runs an action that invalidates the token and replaces it. Calls that overlap with it do not ask for a login. */
export async function replaceSession(action) {
  session = null;
  await action().finally(() => (session = {}));
}

/** Reads the user's own roles and permissions again. If they have changed, all queries run again. */
export async function refreshUser() {
  const { name, token, external } = state.user;
  const user = { ...(await readUser(name, token)), external };
  if (user.token !== state.user?.token || JSON.stringify(user) === JSON.stringify(state.user)) return;
  setUser(user, { generation: state.generation + 1 });
}

let syncing = false;

/** Notices that an administrator has changed what the user may do. After a failure, the next call tries again. */
export async function syncUser() {
  if (syncing || !session || !state.user || state.user.statusOnly || state.needsLogin) return;
  syncing = true;
  await refreshUser().catch(() => {});
  syncing = false;
}

export function setUser(user, changes) {
  sessionStorage.setItem('actd.user', JSON.stringify(user));
  update({ user, ...changes });
}

async function readUser(name, token, headers) {
  const { roles = [] } = await call('auth/user/get', { name }, { token, headers });
  const granted = await Promise.all(roles.map(role => readRole(role, { token }).catch(emptyIfMissing)));
  const permissions = granted.flatMap(role => role.permissions);
  const rights = granted.flatMap(role => role.right ?? []);
  const readable = outermost(permissions.filter(({ type }) => type !== 'WRITE'));
  return { name, token, roles, rights, readable: readable.some(range => prefixOf(range) === '') ? null : readable };
}

/** The rules for an issuer's tokens may name a role that does not exist. */
function emptyIfMissing(error) {
  if (!/role name not found/.test(error.message)) throw error;
  return { permissions: [] };
}

function within(inner, outer) {
  const common = intersect(inner, outer);
  return common?.key === inner.key && common.end === inner.end;
}

/** Sorts ranges, and drops those that lie within another. */
function outermost(ranges) {
  return ranges
    .filter((range, i) => !ranges.some((other, j) => within(range, other) && (j < i || !within(other, range))))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** Forgets the token even if the cluster cannot revoke it, and then says so after the reload. */
export async function logout() {
  const { token } = state.user;
  sessionStorage.removeItem('actd.user');
  try {
    await replaceSession(() => call('actd/logout', { token }, { token: null, timeout: STATUS_TIMEOUT_MILLIS }));
  } catch (error) {
    sessionStorage.setItem('actd.logout', error.message);
  }
  location.reload();
}

/** Runs for as long as the page is open. */
export async function pollStatus() {
  if (!state.needsLogin) {
    try {
      const status = await call('actd/status', {}, { timeout: STATUS_TIMEOUT_MILLIS });
      update({ status, statusError: null });
    } catch (statusError) {
      if (!statusError.tokenRejected) update({ statusError });
    }
  }
  setTimeout(pollStatus, POLL_MILLIS);
}
