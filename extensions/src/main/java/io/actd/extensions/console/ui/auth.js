// Reads and changes users and roles. etcd's API takes a call for each, so they are cached for one auth revision.
import { authenticate, call, isRoot, login, readRole, refreshUser, replaceSession, setUser, state, update } from './api.js';
import { rangeFields, showKey, utf8 } from './bytes.js';

// Leaves some of the browser's six connections to other requests.
const PARALLEL_CALLS = 4;

export const FALLBACK_USER = 'root-fallback';

/** The roles of each user and the result of readRole() for each role, by name. */
let cache = {};

/** Also escapes blanks that a page would collapse, so that "root " cannot pose as "root". */
export const showName = name => showKey(utf8(name)).replace(/^ | $| (?= )/g, '\\x20');

/** Whether this is the name of the user and the role that authentication depends on (spec ). */
export const isProtected = (name, { enabled }) => enabled && name === 'root';

const ignore = pattern => error => {
  if (!pattern.test(error.message)) throw error;
};

/**
 * Returns { enabled, users, roles, rights }. The maps have the roles of each user, and the permissions and the right of each role.
 * A user without the role root gets only what is its own.
 */
export async function loadAuth(signal) {
  const { enabled = false, authRevision } = await call('auth/status');
  if (state.user && enabled) await refreshUser();
  else if (state.user) setUser(null);
  if (cache.revision !== Number(authRevision)) cache = { revision: Number(authRevision), users: new Map(), roles: new Map() };
  const list = async (kind, own) => (isRoot() ? ((await call(`auth/${kind}/list`))[`${kind}s`] ?? []) : own);
  const rolesOf = async name => (await call('auth/user/get', { name })).roles ?? [];
  const users = await readAll(await list('user', [state.user?.name]), cache.users, rolesOf, signal);
  // A user can have the role root without its having been created.
  const roleNames = new Set([...(await list('role', [])), ...[...users.values()].flat()]);
  const roles = [...(await readAll([...roleNames], cache.roles, readRole, signal))];
  const byRole = field => new Map(roles.map(([name, role]) => [name, role[field]]));
  return { enabled, users, roles: byRole('permissions'), rights: byRole('right') };
}

/** Leaves out what has been deleted since it was listed. */
async function readAll(names, known, read, signal) {
  const missing = names.filter(name => !known.has(name));
  await Promise.all(Array.from({ length: PARALLEL_CALLS }, async () => {
    while (missing.length && !signal.aborted) {
      const name = missing.pop();
      await read(name).then(value => known.set(name, value), ignore(/name not found/));
    }
  }));
  return new Map(names.filter(name => known.has(name)).map(name => [name, known.get(name)]));
}

/** Each change increments the auth revision (spec A-4), so the next load notices if there were others. */
async function change(path, request) {
  await call(`auth/${path}`, request);
  // Copied, because a read from before the change may still complete.
  cache = { revision: cache.revision + 1, users: new Map(cache.users), roles: new Map(cache.roles) };
  if (path.startsWith('user/')) cache.users.delete(request.user ?? request.name);
  else cache.roles.delete(request.role ?? request.name);
  if (path === 'role/delete') cache.users.forEach((roles, name) => roles.includes(request.role) && cache.users.delete(name));
}

/** Wraps a series of changes, after which all queries run again, also if it fails halfway. */
export const thenReload = action => fields => action(fields).finally(() => update({ generation: state.generation + 1 }));

/** A null password creates a user who logs in only with a certificate. */
export const addUser = (name, password) =>
  change('user/add', password === null ? { name, options: { no_password: true } } : { name, password });

export const deleteUser = name => change('user/delete', { name });

export const addRole = name => change('role/add', { name });

export const deleteRole = role => change('role/delete', { role });

export function setPassword(name, password) {
  const action = () => change('user/changepw', { name, password });
  return name === state.user?.name ? replaceSession(() => action().then(() => login(name, password))) : action();
}

/** Grants before it revokes, so that access that the user keeps is not interrupted. Can be repeated after a failure. */
export async function setRoles(name, before, after) {
  for (const role of after.filter(role => !before.includes(role))) await change('user/grant', { user: name, role });
  // The role root goes last: the caller may need it for the others.
  const revoked = before.filter(role => !after.includes(role)).sort((a, b) => (a === 'root') - (b === 'root'));
  for (const role of revoked) await change('user/revoke', { name, role }).catch(ignore(/is not granted/));
}

export const sameRange = (a, b) => a.key === b.key && a.end === b.end;

/** The permissions that are not among the others with the same type. */
export const except = (permissions, others) => permissions.filter(a => !others.some(b => sameRange(a, b) && a.type === b.type));

/** Like setRoles(). A grant replaces the type of the same range (spec A-13). */
export async function setPermissions(role, before, after) {
  for (const added of except(after, before)) {
    await change('role/grant', { name: role, perm: { permType: added.type, ...rangeFields(added) } });
  }
  for (const removed of before.filter(a => !after.some(b => sameRange(a, b)))) {
    await change('role/revoke', { role, ...rangeFields(removed) }).catch(ignore(/is not granted/));
  }
}

/**
 * Enables authentication and logs in as root, who is created unless `rootExists`. A password can be tested only afterwards
 * (spec A-22), so for an existing root a temporary user with that password can disable authentication again.
 */
export async function enableAuth(password, rootExists) {
  const created = rootExists ? FALLBACK_USER : 'root';
  await addUser(created, password).catch(error => Promise.reject(new Error(`Cannot create the user ${created}: ${error.message}`)));
  await replaceSession(async () => {
    let token;
    try {
      for (const name of new Set(['root', created])) await setRoles(name, [], ['root']);
      await call('auth/enable');
      if (rootExists) token = await verifyRootOrDisable(password);
    } finally {
      // If authentication is enabled and root has no token, this fails, and leaves the only login that may work.
      if (rootExists) await call('auth/user/delete', { name: FALLBACK_USER }, { token }).catch(reportRemainingFallback);
    }
    await login('root', password);
  });
}

function reportRemainingFallback(error) {
  throw new Error(`The user ${FALLBACK_USER} may remain, with this password and the role root. Delete it yourself. ${error.message}`);
}

/** Returns a token of root. */
async function verifyRootOrDisable(password) {
  const { token, error } = await authenticate('root', password).catch(error => ({ error }));
  if (!error) return token;
  await call('auth/disable', {}, await authenticate(FALLBACK_USER, password));
  throw new Error(`Authentication is disabled again, because root cannot log in: ${error.message}`);
}

export const disableAuth = () => replaceSession(() => call('auth/disable').then(() => setUser(null)));
