// Who may do what? Root sees all users and roles; other users see their own.
import { html, useState } from './lib/preact.js';
import { call, isRoot, permissionsOf, state } from './api.js';
import { contains, parseKey, prefixOf, showKey } from './bytes.js';
import { Badge, Card, Empty, Loaded, PageHeader, Table, useQuery } from './components.js';

const TYPES = { READ: ['', 'Read'], WRITE: ['warn', 'Write'], READWRITE: ['accent', 'Read and write'] };

async function load() {
  const names = isRoot() ? ((await call('auth/user/list')).users ?? []) : [state.user.name];
  const users = await Promise.all(names.map(async name => ({ name, roles: (await call('auth/user/get', { name })).roles ?? [] })));
  // A user can have the role root without its having been created.
  const roleNames = new Set([...(isRoot() ? ((await call('auth/role/list')).roles ?? []) : []), ...users.flatMap(user => user.roles)]);
  const roles = await Promise.all([...roleNames].map(async name => ({ name, permissions: await permissionsOf(name) })));
  return { users, roles, enabled: !isRoot() || (await call('auth/status')).enabled };
}

export function Access() {
  const query = useQuery(load, []);
  const [key, setKey] = useState('');
  const applies = permission => !key || contains(permission, parseKey(key));
  return html`
    <${PageHeader} title="Access">
      <input type="search" placeholder="Who may use this key?  ( / )" aria-label="Key" value=${key} onInput=${event => setKey(event.target.value)} />
    <//>
    <${Loaded} query=${query}>${({ users, roles, enabled }) => {
      const granted = names => roles.filter(role => names.includes(role.name)).flatMap(role => role.permissions).filter(applies);
      const shownUsers = users.filter(user => !key || granted(user.roles).length);
      const shownRoles = roles.filter(role => !key || granted([role.name]).length);
      return html`
        ${!enabled && html`<p class="notice warn">Authentication is disabled: every client may read and change everything.</p>`}
        ${!isRoot() && html`<p class="muted">You see your own roles. Only root sees those of other users.</p>`}
        <${Card} id="users" title="Users">${shownUsers.length ? html`<${Table} columns=${['User', 'Roles', 'Permissions']}>
          ${shownUsers.map(user => html`<tr>
            <td><b>${user.name}</b></td>
            <td>${user.roles.map(role => html`<${Badge}>${role}<//> `)}</td>
            <td><${Permissions} permissions=${granted(user.roles)} /></td>
          </tr>`)}
        <//>` : html`<${Empty} title="No users">${!key && 'Add one with actdctl user add.'}<//>`}<//>
        <${Card} id="roles" title="Roles">${shownRoles.length ? html`<${Table} columns=${['Role', 'Users', 'Permissions']}>
          ${shownRoles.map(role => html`<tr>
            <td><b>${role.name}</b></td>
            <td>${users.filter(user => user.roles.includes(role.name)).map(user => user.name).join(', ')}</td>
            <td><${Permissions} permissions=${granted([role.name])} /></td>
          </tr>`)}
        <//>` : html`<${Empty} title="No roles">${!key && 'Add one with actdctl role add.'}<//>`}<//>`;
    }}<//>`;
}

function Permissions({ permissions }) {
  if (!permissions.length) return html`<span class="muted">None</span>`;
  return permissions.map(permission => {
    const [tone, label] = TYPES[permission.type];
    return html`<div class="permission"><${Badge} tone=${tone}>${label}<//> <span class="mono">${showRange(permission)}</span></div>`;
  });
}

function showRange(range) {
  const prefix = prefixOf(range);
  if (prefix !== null) return prefix ? `${showKey(prefix)}*` : 'all keys';
  if (!range.end) return showKey(range.key);
  return range.end === '\0' ? `from ${showKey(range.key)}` : `from ${showKey(range.key)} to before ${showKey(range.end)}`;
}
