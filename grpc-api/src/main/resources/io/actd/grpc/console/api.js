// Calls the JSON gateway with the user's token, and holds the state that all pages share.
import { fromBase64, intersect, prefixOf, prefixRange, rangeFields } from './bytes.js';

const TIMEOUT_MILLIS = 30_000;
const STATUS_TIMEOUT_MILLIS = 4000;
const POLL_MILLIS = 1000;
const MAX_SAMPLES = 300;
const PERMISSION_DENIED = 7;
const UNAUTHENTICATED = 16;

export const state = {
  /** { name, token, roles, readable }; null if authentication is disabled. `readable` is null if all keys are. */
  user: JSON.parse(sessionStorage.getItem('actd.user')),
  needsLogin: false,
  /** The latest ClusterStatus, and why the call after it failed. */
  status: null,
  statusError: null,
  /** Recent statuses, each with its time in `seconds`. */
  samples: [],
  /** Counts the writes and logins of this page, after which all queries run again. */
  generation: 0,
  onChange() {},
};

export function update(changes) {
  Object.assign(state, changes);
  state.onChange();
}

export const isDenied = error => error.code === PERMISSION_DENIED;

export const isRoot = () => !state.user || state.user.roles.includes('root');

/** Posts to /v3/PATH. The error has the gRPC status in `code`, if the member sent one. */
export async function call(path, request = {}, { token = state.user?.token, timeout = TIMEOUT_MILLIS } = {}) {
  let response, body;
  try {
    response = await fetch(`../v3/${path}`, {
      method: 'POST',
      headers: token ? { Authorization: token } : {},
      body: JSON.stringify(request),
      signal: AbortSignal.timeout(timeout),
    });
    body = await response.text();
  } catch {
    throw new Error('The member does not respond.');
  }
  if (response.ok) return JSON.parse(body);
  const { code, message } = body.startsWith('{') ? JSON.parse(body) : { message: body.trim() || `HTTP status ${response.status}` };
  const tokenRejected = code === UNAUTHENTICATED || /user name is empty|revision of auth store is old/.test(message);
  if (tokenRejected && token === state.user?.token) update({ needsLogin: true });
  throw Object.assign(new Error(message), { code });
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

export async function permissionsOf(role, options) {
  if (role === 'root') return [{ ...prefixRange(''), type: 'READWRITE' }];
  const { perm = [] } = await call('auth/role/get', { role }, options);
  return perm.map(({ key, range_end, permType = 'READ' }) => ({ key: fromBase64(key), end: fromBase64(range_end), type: permType }));
}

/** The parts of a prefix that the user may read. */
export function readableRanges(prefix) {
  const range = prefixRange(prefix);
  return state.user?.readable?.map(readable => intersect(readable, range)).filter(Boolean) ?? [range];
}

export const readablePrefixes = () => readableRanges('').map(prefixOf).filter(prefix => prefix !== null);

export async function login(name, password) {
  const { token } = await call('auth/authenticate', { name, password }, { token: null });
  const { roles = [] } = await call('auth/user/get', { name }, { token });
  const permissions = (await Promise.all(roles.map(role => permissionsOf(role, { token })))).flat();
  const readable = outermost(permissions.filter(({ type }) => type !== 'WRITE'));
  const user = { name, token, roles, readable: readable.some(range => prefixOf(range) === '') ? null : readable };
  sessionStorage.setItem('actd.user', JSON.stringify(user));
  update({ user, needsLogin: false, statusError: null, generation: state.generation + 1 });
}

/** Sorts ranges, and drops those that lie within another. */
function outermost(ranges) {
  const within = (inner, outer) => {
    const common = intersect(inner, outer);
    return common?.key === inner.key && common.end === inner.end;
  };
  return ranges
    .filter((range, i) => !ranges.some((other, j) => within(range, other) && (j < i || !within(other, range))))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
}

export function logout() {
  sessionStorage.removeItem('actd.user');
  location.reload();
}

/** Runs for as long as the page is open. */
export async function pollStatus() {
  if (!state.needsLogin) {
    try {
      const status = await call('actd/status', {}, { timeout: STATUS_TIMEOUT_MILLIS });
      const samples = [...state.samples.slice(1 - MAX_SAMPLES), { ...status, seconds: Date.now() / 1000 }];
      update({ status, samples, statusError: null });
    } catch (statusError) {
      update({ statusError });
    }
  }
  setTimeout(pollStatus, POLL_MILLIS);
}
