// The entry point: navigation, login, theme and the banner about the member's state.
import { html, render, useErrorBoundary, useState } from './lib/preact.js';
import { isStatusOnly, login, logout, pollStatus, state, syncUser, update } from './api.js';
import { Empty, ErrorNotice, Icon, currentRoute, go, link, mayLeave, useAction } from './components.js';
import { Access } from './access.js';
import { Clients } from './clients.js';
import { History } from './history.js';
import { Keys } from './keys.js';
import { Leases } from './leases.js';
import { Maintenance } from './maintenance.js';
import { Overview, health, memberName } from './overview.js';
import { Pekko } from './pekko.js';
import { Services } from './services.js';
import { SingleSignOn } from './sso.js';
import { Usage } from './usage.js';
import { FallbackNotice } from './users.js';

const PAGES = [
  { id: 'overview', title: 'Overview', view: Overview },
  { id: 'clients', title: 'Clients', view: Clients },
  { id: 'keys', title: 'Keys', view: Keys },
  { id: 'usage', title: 'Usage', view: Usage },
  { id: 'history', title: 'History', view: History },
  { id: 'leases', title: 'Locks and leases', view: Leases },
  { id: 'services', title: 'Services', view: Services },
  { id: 'pekko', title: 'Pekko', view: Pekko },
  { id: 'access', title: 'Access', view: Access },
  { id: 'maintenance', title: 'Maintenance', view: Maintenance },
];
const SYNC_MILLIS = 10_000;
const NEXT_THEME = { system: 'dark', dark: 'light', light: 'system' };
const theme = () => localStorage.getItem('actd.theme') ?? 'system';

function App() {
  const route = currentRoute();
  const page = PAGES.find(({ id }) => id === (route.page || 'overview'));
  document.title = `${page?.title ?? 'Not found'} · actd`;
  document.documentElement.dataset.theme = theme();
  // The page stays mounted during a login, so that an expired token does not discard an edit.
  return html`
    ${state.needsLogin && html`<${Login} />`}
    <div class="shell" key=${state.user?.name} hidden=${state.needsLogin}>
      <${Navigation} current=${page} />
      <main>
        <${Banner} />
        <${Notice} />
        ${state.status && html`<${FallbackNotice} />`}
        ${state.status && html`<${Page} key=${route.page} view=${page?.view} parameters=${route.parameters} />`}
        ${!state.status && !state.statusError && html`<div class="loading" role="status" aria-label="Loading"><i /><i /><i /></div>`}
      </main>
    </div>`;
}

function Page({ view, parameters }) {
  const [error] = useErrorBoundary(console.error);
  if (error) return html`<${Empty} title="This page cannot be shown">${error.message}<//>`;
  if (view && view !== Overview && isStatusOnly()) {
    return state.status.leader && !state.status.starting
      ? html`<${Empty} title="Log out and in again to see this page">You logged in while there was no leader.<//>`
      : html`<${Empty} title="This page needs a leader"><a href=${link('overview')}>Open the overview</a><//>`;
  }
  return view ? html`<${view} parameters=${parameters} />` : html`<${Empty} title="There is no such page" />`;
}

function Navigation({ current }) {
  const { status, statusError, user } = state;
  const [open, setOpen] = useState(false);
  function switchTheme() {
    localStorage.setItem('actd.theme', NEXT_THEME[theme()]);
    draw();
  }
  return html`<nav class=${open ? 'open' : ''} onClick=${event => event.target.closest('a') && setOpen(false)}>
    <a class="brand" href=${link('overview')}><img src="icon.svg" alt="" />actd</a>
    <button class="menu" aria-expanded=${String(open)} onClick=${() => setOpen(!open)}>Menu</button>
    ${PAGES.map(page => html`
      <a href=${link(page.id)} aria-current=${page === current ? 'page' : null}><${Icon} name=${page.id} />${page.title}</a>`)}
    <footer>
      ${status && html`<p><i class="dot ${statusError ? 'bad' : health(status).tone}" />Member ${memberName(status, status.header.member_id)}</p>`}
      <button onClick=${switchTheme}>Theme: ${theme()}</button>
      ${user && html`<button onClick=${() => mayLeave() && logout()}>Log out ${user.name}</button>`}
    </footer>
  </nav>`;
}

function Banner() {
  const { status, statusError } = state;
  let text;
  if (statusError?.message.startsWith('CommonName')) {
    text = 'Your client certificate has a common name, which the JSON gateway rejects. Use a certificate without one, or start the member with --client-cert-auth-http. Then log in with a password.';
  } else if (statusError) {
    text = `${statusError.message} ${status ? 'What you see may be out of date. ' : ''}Retrying…`;
  } else if (status?.starting) {
    text = 'This member has not caught up with a leader since it started. Until it has, it serves only the overview.';
  } else if (status && !status.leader && isStatusOnly()) {
    text = 'This member has no leader. A login without a leader gives access only to the overview.';
  } else if (status && !status.leader) {
    text = 'This member has no leader. You see its own copy of the data, and writes fail.';
  } else return null;
  const others = statusError && status?.members.filter(({ member }) => member.ID !== status.header.member_id);
  return html`<p id="banner" class="notice bad" role="alert">${text}${others?.map(({ member }) => {
    const url = member.clientURLs?.find(url => /^https?:\/\//.test(url));
    return url && html` <a href="${url}/ui/${location.hash}">Open ${member.name}</a>`;
  })}</p>`;
}

const Notice = () => state.notice && html`<div id="notice" class="notice ${state.notice.tone} actions" role="alert">
  <span class="grow">${state.notice.text}</span>
  <button onClick=${() => update({ notice: null })}>Dismiss</button>
</div>`;

function Login() {
  const logoutFailure = sessionStorage.getItem('actd.logout');
  const submit = useAction(({ target }) => login(target.elements.user.value, target.elements.password.value));
  // Browsers close a dialog at the second Escape, even if the page objects.
  const show = dialog => dialog?.open === false && queueMicrotask(() => dialog.isConnected && dialog.showModal());
  return html`<dialog class="login" ref=${show} onCancel=${event => event.preventDefault()} onClose=${event => show(event.target)}>
    <form onSubmit=${submit.run}>
      <h2 class="brand"><img src="icon.svg" alt="" />Log in to actd</h2>
      ${state.user && html`<p class="muted">Your session has expired, or your password or permissions have changed.</p>`}
      ${logoutFailure && html`<p class="notice warn">
        This browser has forgotten your token, but it may stay valid until it expires: ${logoutFailure}
      </p>`}
      <${SingleSignOn} />
      <label>User<input name="user" defaultValue=${state.user?.external ? '' : state.user?.name} autocomplete="username" required autofocus /></label>
      <label>Password<input name="password" type="password" autocomplete="current-password" required /></label>
      ${!isSecureContext && html`<p class="notice warn">This connection is not encrypted.</p>`}
      <${ErrorNotice} error=${submit.error} />
      <button class="primary" disabled=${submit.busy}>Log in</button>
    </form>
  </dialog>`;
}

let shownHash = location.hash;

function draw() {
  if (location.hash !== shownHash) {
    if (mayLeave()) syncUser();
    else history.pushState(null, '', shownHash);
    shownHash = location.hash;
  }
  render(html`<${App} />`, document.body);
}

addEventListener('keydown', event => {
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.target.closest('input, textarea, dialog')) return;
  event.preventDefault();
  if (!document.querySelector('input[type=search]')) {
    go('keys');
    draw();
  }
  document.querySelector('input[type=search]')?.select();
  document.querySelector('input[type=search]')?.focus();
});
addEventListener('hashchange', draw);
state.onChange = draw;
draw();
syncUser();
setInterval(syncUser, SYNC_MILLIS);
pollStatus();
