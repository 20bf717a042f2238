// Who may do what? Root sees and changes all users and roles; other users see their own.
import { html, useState } from './lib/preact.js';
import { isRoot } from './api.js';
import { isProtected, loadAuth, showName } from './auth.js';
import { contains, parseKey } from './bytes.js';
import { Badge, Card, Empty, Loaded, PageHeader, PagedArray, Table, useQuery } from './components.js';
import { count } from './format.js';
import { DeleteRoleDialog, RoleDialog, showPermission, showRight, usersWith } from './roles.js';
import { DeleteUserDialog, DisableDialog, EnableDialog, PasswordDialog, UserDialog } from './users.js';

const PAGE_ROWS = 20;
const CELL_ITEMS = 6;

const badge = name => html`<${Badge}>${showName(name)}<//>${' '}`;

const showGrant = grant => (typeof grant === 'string' ? showRight(grant) : showPermission(grant));

export function Access() {
  const query = useQuery(loadAuth, []);
  const [key, setKey] = useState('');
  const [dialog, setDialog] = useState(null);
  const button = (label, view, { name, risky, disabled } = {}) =>
    html`<button class=${risky ? 'risky' : ''} disabled=${disabled || !isRoot()} onClick=${() => setDialog({ view, name })}>${label}</button>`;
  return html`
    <${PageHeader} title="Access">
      <input type="search" placeholder="Who may use this key?  ( / )" aria-label="Key" value=${key} onInput=${event => setKey(event.target.value)} />
      ${query.data && (query.data.enabled ? button('Disable authentication', DisableDialog, { risky: true }) : button('Enable authentication', EnableDialog))}
    <//>
    <${Loaded} query=${query}>${auth => {
      const bytes = parseKey(key);
      const granted = roles => roles.flatMap(role => auth.roles.get(role) ?? []).filter(permission => !key || contains(permission, bytes));
      const rights = roles => (key ? [] : roles.flatMap(role => auth.rights.get(role) ?? []));
      const grants = roles => html`<${Cell} items=${[...rights(roles), ...granted(roles)]} show=${showGrant} />`;
      const users = [...auth.users.keys()].filter(name => !key || granted(auth.users.get(name)).length);
      const roles = [...auth.roles.keys()].filter(name => !key || granted([name]).length);
      return html`
        ${!auth.enabled && html`<p class="notice warn">Authentication is disabled: every client may read and change everything.</p>`}
        ${!isRoot() && html`<p class="notice accent">You see your own roles. You need the role root to see other users, and to change users, roles or passwords.</p>`}
        <${List} id="users" title="Users" columns=${['User', 'Roles']} names=${users} action=${button('New user', UserDialog)}>${name => html`
          <${Cell} items=${auth.users.get(name)} show=${badge} />
          ${grants(auth.users.get(name))}
          <td><div class="actions">
            ${button('Roles', UserDialog, { name })}
            ${button('Password', PasswordDialog, { name })}
            ${button('Delete', DeleteUserDialog, { name, risky: true, disabled: isProtected(name, auth) })}
          </div></td>`}<//>
        <${List} id="roles" title="Roles" columns=${['Role', 'Users']} names=${roles} action=${button('New role', RoleDialog)}>${name => html`
          <${Cell} items=${usersWith(name, auth)} show=${badge} />
          ${grants([name])}
          <td><div class="actions">${name === 'root' ? html`<span class="muted">Built in</span>` : html`
            ${button('Permissions', RoleDialog, { name })}
            ${button('Delete', DeleteRoleDialog, { name, risky: true })}`}
          </div></td>`}<//>`;
    }}<//>
    ${dialog && html`<${dialog.view} auth=${query.data} name=${dialog.name} onClose=${() => setDialog(null)} />`}`;
}

/** A table with a filter and pages. children(name) returns the cells after the name. */
function List({ id, title, columns, names, action, children }) {
  const [filter, setFilter] = useState('');
  const matching = filter ? names.filter(name => showName(name).toLowerCase().includes(filter.toLowerCase())) : names;
  return html`<${Card} id=${id}>
    <header>
      <h2>${title} <span class="muted">${count(matching.length)}</span></h2>
      <div class="actions">
        <input placeholder="Filter by name" aria-label="Filter ${id} by name" value=${filter} onInput=${event => setFilter(event.target.value)} />
        ${action}
      </div>
    </header>
    ${matching.length ? html`<${PagedArray} key=${filter} items=${matching} pageSize=${PAGE_ROWS}>${page => html`
      <${Table} columns=${[...columns, 'Permissions', '']}>
        ${page.map(name => html`<tr key=${name}><td><b>${showName(name)}</b></td>${children(name)}</tr>`)}
      <//>`}<//>` : html`<${Empty} title="No ${id}" />`}
  <//>`;
}

function Cell({ items, show }) {
  const [limit, setLimit] = useState(CELL_ITEMS);
  return html`<td>
    ${items.length ? items.slice(0, limit).map(show) : html`<span class="muted">None</span>`}
    ${items.length > limit && html`<button onClick=${() => setLimit(Infinity)}>${count(items.length - limit)} more</button>`}
  </td>`;
}
