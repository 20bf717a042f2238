// Who holds this lock?
import { html, useState } from './lib/preact.js';
import { write } from './api.js';
import { fromBase64, showKey } from './bytes.js';
import { Badge, Bar, Card, Dialog, Empty, KeyLink, PERIODIC, PageHeader, Paged, Table, link } from './components.js';
import { count, duration, hexId, plural } from './format.js';

const PAGE_SIZE = 50;
const SHOWN_KEYS = 3;

export function Leases() {
  const [revoking, setRevoking] = useState(null);
  const revoke = lease => html`<td class="number"><button class="risky" onClick=${() => setRevoking(lease)}>Revoke</button></td>`;
  return html`
    <${PageHeader} title="Locks and leases" />
    <${Card} id="locks" title="Locks and elections">
      <${Paged} path="actd/leases" field="leases" request=${{ holders_only: true, limit: PAGE_SIZE }} refresh=${PERIODIC}>${leases => leases.length
        ? html`<${Table} columns=${['Name', 'Type', 'Holder', 'Time left', '#Waiters', '']}>
          ${leases.flatMap(lease => (lease.locks ?? []).map(lock => html`<tr key=${lock.key}>
            <td><a class="mono" href=${link('keys', { prefix: fromBase64(lock.key).replace(/[^/]*$/, '') })}>${showKey(fromBase64(lock.name))}</a></td>
            <td><${Badge} tone=${lock.value && 'accent'}>${lock.value ? 'Election' : 'Lock'}<//></td>
            <td class="mono">
              ${lock.value && html`<b>${showKey(fromBase64(lock.value))}</b>, `}
              <a class="nowrap" href=${link('keys', { key: fromBase64(lock.key) })}>lease ${hexId(lease.ID)}</a>
            </td>
            <${TimeLeft} lease=${lease} />
            <td class="number">${count(lock.waiters)}</td>
            ${revoke(lease)}
          </tr>`))}
        <//>`
        : html`<${Empty} title="Nobody holds a lock">Locks and elections of etcd's clients and of actdctl appear here.<//>`}<//>
    <//>
    <${Card} id="leases" title="Leases">
      <${Paged} path="actd/leases" field="leases" request=${{ limit: PAGE_SIZE }} refresh=${PERIODIC}>${leases => leases.length
        ? html`<${Table} columns=${['ID', 'Keys', 'Time left', '#Granted TTL', '']}>
          ${leases.map(lease => html`<tr key=${lease.ID}>
            <td class="mono nowrap">${hexId(lease.ID)}</td>
            <td><${LeaseKeys} lease=${lease} /></td>
            <${TimeLeft} lease=${lease} />
            <td class="number">${duration(lease.grantedTTL)}</td>
            ${revoke(lease)}
          </tr>`)}
        <//>`
        : html`<${Empty} title="No leases" />`}<//>
    <//>
    ${revoking && html`<${Dialog} title="Revoke lease ${hexId(revoking.ID)}?" action="Revoke lease" danger
        onConfirm=${() => write('lease/revoke', { ID: revoking.ID })} onClose=${() => setRevoking(null)}>
      <p>This deletes ${plural(revoking.key_count, 'key')} and cannot be undone. A holder loses its locks, but may go on working until it notices.</p>
      <div><${LeaseKeys} lease=${revoking} /></div>
    <//>`}`;
}

const TimeLeft = ({ lease: { TTL = 0, grantedTTL } }) =>
  html`<td class="nowrap">${TTL < 0 ? html`<span class="muted">Unknown</span>` : html`<${Bar} value=${TTL} max=${grantedTTL} /> ${duration(TTL)}`}</td>`;

function LeaseKeys({ lease: { keys = [], key_count = 0 } }) {
  const shown = keys.slice(0, SHOWN_KEYS);
  return html`
    ${shown.map(key => html`<div><${KeyLink} name=${fromBase64(key)} /></div>`)}
    <span class="muted">${!key_count ? 'None' : key_count > shown.length && `and ${count(key_count - shown.length)} more`}</span>`;
}
