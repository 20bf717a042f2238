// The dialogs that change users, and that enable and disable authentication. `auth` is the result of loadAuth().
import { html, useState } from './lib/preact.js';
import { call, isRoot, logout, state } from './api.js';
import { FALLBACK_USER, addUser, deleteUser, disableAuth, enableAuth, isProtected, setPassword, setRoles, showName, thenReload } from './auth.js';
import { utf8 } from './bytes.js';
import { Dialog, link, useQuery } from './components.js';

const MAX_PASSWORD_BYTES = 72;
const UNFILTERED_ROLES = 8;

const PasswordFields = ({ label = 'New password' }) => html`
  <label>${label}<input name="password" type="password" autocomplete="new-password" required /></label>
  <label>Repeat the password<input name="repeated" type="password" autocomplete="new-password" required /></label>
  ${!isSecureContext && html`<p class="notice warn">This connection is not encrypted.</p>`}`;

function checkedPassword({ password, repeated }) {
  if (password !== repeated) throw new Error('The passwords differ.');
  if (utf8(password).length > MAX_PASSWORD_BYTES) throw new Error(`A password has at most ${MAX_PASSWORD_BYTES} bytes.`);
  return password;
}

/** Creates a user if there is no name, and otherwise changes its roles. */
export function UserDialog({ auth, name: initialName, onClose }) {
  // Set as soon as the user exists, so that a second attempt does not create it again.
  const [name, setName] = useState(initialName);
  const before = auth.users.get(name) ?? [];
  // Only the user's choices, so that saving does not revert what somebody else has changed meanwhile.
  const [choices, setChoices] = useState(new Map());
  const [noPassword, setNoPassword] = useState(false);
  const [filter, setFilter] = useState('');
  const roles = [...new Set([...before, 'root', ...auth.roles.keys()])];
  const isChosen = role => choices.get(role) ?? before.includes(role);
  const revoked = before.filter(role => !isChosen(role));
  const save = thenReload(async fields => {
    if (!name) {
      await addUser(fields.user, noPassword ? null : checkedPassword(fields));
      setName(fields.user);
    }
    await setRoles(name ?? fields.user, before, roles.filter(isChosen));
  });
  return html`<${Dialog} title=${name ? `Roles of ${showName(name)}` : 'New user'} action=${name ? 'Save' : 'Create'}
      danger=${revoked.length > 0} onConfirm=${save} onClose=${onClose}>
    ${!name && html`
      <label>Name<input name="user" autocomplete="off" required /></label>
      <label class="choice">
        <input type="checkbox" checked=${noPassword} onChange=${() => setNoPassword(!noPassword)} />No password: only a client certificate identifies this user
      </label>
      ${!noPassword && html`<${PasswordFields} />`}`}
    <fieldset>
      <legend>Roles</legend>
      ${roles.length > UNFILTERED_ROLES && html`
        <input placeholder="Filter" aria-label="Filter roles" value=${filter} onInput=${event => setFilter(event.target.value)} />`}
      <div class="choices">${roles.filter(role => showName(role).includes(filter)).map(role => html`<label class="choice" key=${role}>
        <input type="checkbox" checked=${isChosen(role)} disabled=${role === 'root' && isProtected(name, auth)}
          onChange=${event => setChoices(new Map(choices).set(role, event.target.checked))} />${showName(role)}
      </label>`)}</div>
    </fieldset>
    ${revoked.length > 0 && html`<p class="notice warn">
      This revokes ${revoked.map(showName).join(', ')}.${name === state.user?.name && revoked.includes('root') && ' You cannot grant it to yourself again.'}
    </p>`}
  <//>`;
}

export const PasswordDialog = ({ name, onClose }) => html`<${Dialog} title="Password of ${showName(name)}" action="Change password"
    onConfirm=${thenReload(async fields => setPassword(name, checkedPassword(fields)))} onClose=${onClose}>
  <p>The clients of this user must log in again, with the new password.${name === state.user?.name && ' You stay logged in here.'}</p>
  <${PasswordFields} />
  <p class="muted">A user that was created without a password remains without one. To give it one, delete it and create it again.</p>
<//>`;

export function DeleteUserDialog({ name, onClose }) {
  const own = name === state.user?.name;
  const remove = thenReload(async () => {
    await deleteUser(name);
    if (own) logout();
  });
  return html`<${Dialog} title="Delete the user ${showName(name)}?" action="Delete" danger onConfirm=${remove} onClose=${onClose}>
    <p>Its clients lose their access. This cannot be undone.</p>
    ${own && html`<p class="notice warn">This is your own user. You will be logged out.</p>`}
  <//>`;
}

export function EnableDialog({ auth, onClose }) {
  const rootExists = auth.users.has('root');
  const enable = thenReload(async fields => enableAuth(checkedPassword(fields), rootExists));
  return html`<${Dialog} title="Enable authentication?" action="Enable" danger onConfirm=${enable} onClose=${onClose}>
    <p class="notice warn">Clients that do not log in are rejected from then on. Create their users and roles first.</p>
    <p class="notice warn">
      This locks you out of the console if your browser sends a client certificate with a common name, or if this member issues no tokens, as with only a public JWT key.
    </p>
    <p>${rootExists ? 'The user root keeps its password, and gets the role root' : 'The user root is created with this password'}. You are logged in as root.</p>
    <${PasswordFields} label="Password of root" />
    ${rootExists && html`<p class="muted">
      If the password is wrong, authentication is disabled again. For that, a user <span class="mono">${FALLBACK_USER}</span> has this password and the role root for a moment.
    </p>`}
  <//>`;
}

/** Warns of the user that an interrupted enableAuth() has left, in whichever browser that was. */
export function FallbackNotice() {
  const mayList = isRoot() && Boolean(state.status.leader) && !state.status.starting;
  const { data: remains } = useQuery(async () => mayList && (await call('auth/user/list')).users?.includes(FALLBACK_USER), [mayList]);
  return remains && html`<p id="fallback" class="notice bad" role="alert">
    Enabling authentication has left the temporary user ${FALLBACK_USER}, which may have the role root. Make sure that root can log in, and delete ${FALLBACK_USER}.
    <a href=${link('access')}>Open Access</a>
  </p>`;
}

export const DisableDialog = ({ onClose }) => html`<${Dialog} title="Disable authentication?" action="Disable" danger
    onConfirm=${thenReload(disableAuth)} onClose=${onClose}>
  <p>Everybody who can reach a member may then read and change everything. Users and roles are kept.</p>
<//>`;
