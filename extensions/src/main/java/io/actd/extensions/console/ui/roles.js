// Shows permissions, and has the dialogs that change roles. `auth` is the result of loadAuth().
import { html, useState } from './lib/preact.js';
import { addRole, deleteRole, except, sameRange, setPermissions, showName, thenReload } from './auth.js';
import { keyRange, parseKey, prefixOf, prefixRange, showKey } from './bytes.js';
import { Badge, Dialog } from './components.js';
import { plural } from './format.js';

const TYPES = { READ: 'Read', WRITE: 'Write', READWRITE: 'Read and write' };
const TONES = { WRITE: 'warn', READWRITE: 'accent' };
const KINDS = { prefix: 'Prefix', key: 'Key', range: 'Range', all: 'All keys' };
const NEW_ROW = { type: 'READ', kind: 'prefix', key: '', end: '' };

export const usersWith = (role, auth) => [...auth.users.keys()].filter(name => auth.users.get(name).includes(role));

export const showPermission = permission => html`<div class="permission">
  <${Badge} tone=${TONES[permission.type]}>${TYPES[permission.type]}<//> <span class="mono">${showRange(permission)}</span>
</div>`;

export const showRight = right => html`<div class="permission"><${Badge} tone="good">Right<//> <span class="mono">${right}</span></div>`;

/** A key must not look like a prefix. */
const showLiteral = key => showKey(key).replace(/\*$/, '\\x2a');

/** Whether the user has probably meant a prefix by a final star, which etcd takes literally. */
const hasStar = ({ kind, key }) => (kind === 'prefix' || kind === 'key') && key.endsWith('*');

function showRange(range) {
  const prefix = prefixOf(range);
  if (prefix !== null) return prefix ? `${showLiteral(prefix)}*` : 'all keys';
  if (!range.end) return showLiteral(range.key);
  return range.end === '\0' ? `from ${showKey(range.key)}` : `from ${showKey(range.key)} to before ${showKey(range.end)}`;
}

/** A row has the texts of the form. */
function toRow({ type, key, end }) {
  const prefix = prefixOf({ key, end });
  if (prefix === '') return { ...NEW_ROW, type, kind: 'all' };
  return { type, kind: prefix ? 'prefix' : end ? 'range' : 'key', key: showLiteral(key), end: end === '\0' ? '' : showKey(end) };
}

function toPermission({ type, kind, key, end }) {
  if (kind === 'range') return { type, key: parseKey(key), end: parseKey(end) || '\0' };
  return { type, ...(kind === 'key' ? keyRange(parseKey(key)) : prefixRange(kind === 'all' ? '' : parseKey(key))) };
}

function check(permissions) {
  permissions.forEach((each, i) => {
    if (each.end > '\0' && each.end <= each.key) throw new Error(`The range ${showRange(each)} is empty.`);
    if (permissions.findIndex(other => sameRange(each, other)) < i) throw new Error(`There are two permissions for ${showRange(each)}.`);
  });
}

/** Creates a role if there is no name, and otherwise changes its permissions. */
export function RoleDialog({ auth, name: initialName, onClose }) {
  // Set as soon as the role exists, so that a second attempt does not create it again.
  const [name, setName] = useState(initialName);
  const before = auth.roles.get(name) ?? [];
  const [rows, setRows] = useState(() => (name ? before.map(toRow) : [NEW_ROW]));
  const after = rows.map(toPermission);
  const replaced = except(before, after);
  const save = thenReload(async fields => {
    if (rows.some(hasStar)) throw new Error('Choose what the star means.');
    check(after);
    if (!name) {
      if (fields.role === 'root') throw new Error('The role root is built in, and has all permissions.');
      await addRole(fields.role);
      setName(fields.role);
    }
    await setPermissions(name ?? fields.role, before, after);
  });
  return html`<${Dialog} title=${name ? `Permissions of ${showName(name)}` : 'New role'} action=${name ? 'Save' : 'Create'}
      danger=${replaced.length > 0} onConfirm=${save} onClose=${onClose}>
    ${!name && html`<label>Name<input name="role" autocomplete="off" required /></label>`}
    ${auth.rights.get(name) && showRight(auth.rights.get(name))}
    <fieldset>
      <legend>Permissions</legend>
      ${rows.map((row, i) => html`<${Row} row=${row} onChange=${changed => setRows(rows.with(i, changed))} onRemove=${() => setRows(rows.toSpliced(i, 1))} />`)}
      <p><button type="button" onClick=${() => setRows([...rows, NEW_ROW])}>Add permission</button></p>
    </fieldset>
    ${replaced.length > 0 && html`<div class="notice warn">
      <p>Revoked or replaced for ${plural(usersWith(name, auth).length, 'user')}:</p>${replaced.map(showPermission)}
    </div>`}
  <//>`;
}

function Row({ row, onChange, onRemove }) {
  const field = (name, label) => ({ name, 'aria-label': label, value: row[name], onInput: event => onChange({ ...row, [name]: event.target.value }) });
  const options = labels => Object.entries(labels).map(([value, label]) => html`<option value=${value}>${label}</option>`);
  const first = row.kind === 'range' ? 'From' : KINDS[row.kind];
  return html`<div class="actions grant">
    <select ...${field('type', 'Access')}>${options(TYPES)}</select>
    <select ...${field('kind', 'Applies to')}>${options(KINDS)}</select>
    ${row.kind !== 'all' && html`<input class="mono" ...${field('key', first)} placeholder=${first} required />`}
    ${row.kind === 'range' && html`<span class="muted">to before</span><input class="mono" ...${field('end', 'To before')} placeholder="No end" />`}
    <button type="button" onClick=${onRemove}>Remove</button>
    ${hasStar(row) && html`<${StarChoice} row=${row} onChange=${onChange} />`}
  </div>`;
}

function StarChoice({ row, onChange }) {
  const stem = row.key.replace(/\*+$/, '');
  return html`<div class="notice warn actions star">
    <span class="grow">A star is no wildcard here.</span>
    <button type="button" onClick=${() => onChange({ ...row, kind: stem ? 'prefix' : 'all', key: stem })}>Grant ${stem ? 'the prefix' : 'all keys'}</button>
    <button type="button" onClick=${() => onChange({ ...row, key: showLiteral(parseKey(row.key)) })}>Keep the star</button>
  </div>`;
}

export const DeleteRoleDialog = ({ auth, name, onClose }) => html`<${Dialog} title="Delete the role ${showName(name)}?" action="Delete" danger
    onConfirm=${thenReload(() => deleteRole(name))} onClose=${onClose}>
  <p>It is revoked from ${plural(usersWith(name, auth).length, 'user')}. This cannot be undone.</p>
<//>`;
