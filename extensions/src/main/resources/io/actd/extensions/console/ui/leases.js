// Who holds this lock?
import { html, useMemo, useState } from './lib/preact.js';
import { read, write } from './api.js';
import { fromBase64, parseKey, prefixRange, showKey } from './bytes.js';
import { Badge, Bar, Card, Dialog, Empty, KeyLink, LIVE, PERIODIC, PageHeader, Paged, Table, go, link } from './components.js';
import { count, duration, hexId, plural } from './format.js';

const PAGE_SIZE = 50;
const SHOWN_KEYS = 3;
const SHOWN_VALUE_BYTES = 256;
const KINDS = { LOCK: 'Lock', ELECTION: 'Election', PEKKO_LEASE: 'Pekko lease' };

export function Leases({ parameters: { search = '', lock } }) {
  function submit(event) {
    event.preventDefault();
    go('leases', { search: parseKey(event.target.elements.text.value.trim()) || undefined });
  }
  // Memoized, because each rendering would reset what the user has typed.
  const form = useMemo(() => html`<form class="actions" role="search" onSubmit=${submit}>
    <input type="search" name="text" value=${showKey(search)} placeholder="Lease ID or key  ( / )" aria-label="Search" />
  </form>`, [search]);
  return html`
    <${PageHeader} title="Locks and leases">${form}<//>
    ${lock === undefined ? html`<${Lists} key=${search} search=${search} />` : html`<${Queue} key=${lock} name=${lock} />`}`;
}

function Lists({ search }) {
  const request = { filter: btoa(search), limit: PAGE_SIZE };
  // A search may visit all leases, so it is not repeated.
  const refresh = search ? undefined : PERIODIC;
  const noMatches = search && html`<${Empty} title="No matches">Search for a whole lease ID, in hex or decimal, or for a part of a key.<//>`;
  const [revoking, setRevoking] = useState(null);
  const revoke = lease => html`<td class="number"><button class="risky" onClick=${() => setRevoking(lease)}>Revoke</button></td>`;
  return html`
    <${Card} id="locks" title="Locks and elections">
      <${Paged} path="actd/leases" field="leases" request=${{ ...request, holders_only: true }} refresh=${refresh}>${leases => leases.length
        ? html`<${Table} columns=${['Name', 'Type', 'Holder', 'Time left', '#Waiters', '']}>
          ${leases.flatMap(lease => (lease.locks ?? []).map(lock => html`<tr key=${lock.key}>
            <td><a class="mono" href=${lockLink(lock)}>${showKey(fromBase64(lock.name))}</a></td>
            <td><${Badge} tone=${lock.value && 'accent'}>${KINDS[lock.kind ?? (lock.value ? 'ELECTION' : 'LOCK')]}<//></td>
            <td class="mono">
              ${lock.value && html`<b>${showKey(fromBase64(lock.value))}</b>, `}
              <a class="nowrap" href=${link('keys', { key: fromBase64(lock.key) })}>lease ${hexId(lease.ID)}</a>
            </td>
            <${TimeLeft} lease=${lease} />
            <td class="number">${lock.kind === 'PEKKO_LEASE' ? '–' : html`<a href=${lockLink(lock)}>${count(lock.waiters)}</a>`}</td>
            ${revoke(lease)}
          </tr>`))}
        <//>
        ${leases.some(lease => lease.more_locks) && html`<p class="pager muted">A lease has more locks than fit here. Search for them by name.</p>`}`
        : noMatches || html`<${Empty} title="Nobody holds a lock">Locks and elections of etcd's clients and of actdctl, and Pekko's leases, appear here.<//>`}<//>
    <//>
    <${Card} id="leases" title="Leases">
      <${Paged} path="actd/leases" field="leases" request=${request} refresh=${refresh}>${leases => leases.length
        ? html`<${Table} columns=${['ID', 'Keys', 'Time left', '#Granted TTL', '']}>
          ${leases.map(lease => html`<tr key=${lease.ID}>
            <td class="mono nowrap">${hexId(lease.ID)}</td>
            <td><${LeaseKeys} lease=${lease} /></td>
            <${TimeLeft} lease=${lease} />
            <td class="number">${duration(lease.grantedTTL)}</td>
            ${revoke(lease)}
          </tr>`)}
        <//>`
        : noMatches || html`<${Empty} title="No leases" />`}<//>
    <//>
    ${revoking && html`<${Dialog} title="Revoke lease ${hexId(revoking.ID)}?" action="Revoke lease" danger
        onConfirm=${() => write('lease/revoke', { ID: revoking.ID })} onClose=${() => setRevoking(null)}>
      <p>This deletes ${plural(revoking.key_count, 'key')} and cannot be undone. A holder loses its locks, but may go on working until it notices.</p>
      <div><${LeaseKeys} lease=${revoking} /></div>
    <//>`}`;
}

export const LeaseLink = ({ id }) => html`<a class="mono" href=${link('leases', { search: `0x${hexId(BigInt.asUintN(64, BigInt(id)))}` })}>${hexId(id)}</a>`;

/** A Pekko lease is a single key, without a queue. */
const lockLink = ({ kind, name }) => (kind === 'PEKKO_LEASE' ? link('keys', { key: fromBase64(name) }) : link('leases', { lock: fromBase64(name) }));

/** Reads a page of a queue, oldest key first. A token has the create revision to start at, and how many of its keys were shown. */
async function readQueue(name, { revision = 0, shown = 0, position = 0 } = {}) {
  const readWrite = name.match(/^([^]*)\/(?:read|write)$/);
  const prefixes = readWrite ? [`${readWrite[1]}/read/`, `${readWrite[1]}/write/`] : [`${name}/`];
  const end = shown + PAGE_SIZE;
  const options = { sort_target: 'CREATE', sort_order: 'ASCEND', min_create_revision: revision, limit: end + 1 };
  const pages = await Promise.all(prefixes.map(prefix => read(prefixRange(prefix), options)));
  const kvs = pages.flatMap(page => page.kvs).sort((a, b) => a.create_revision - b.create_revision);
  const from = kvs[end]?.create_revision;
  const next = from && { revision: from, shown: end - kvs.findIndex(kv => kv.create_revision === from), position: position + PAGE_SIZE };
  return { items: kvs.slice(shown, end), position, next };
}

const Queue = ({ name }) => html`<${Card} id="queue" title="Holder and waiters of ${showKey(name)}">
  <${Paged} load=${token => readQueue(name, token)} refresh=${LIVE}>${(kvs, { position }) => kvs.length
    ? html`<${Table} columns=${['Position', 'Key', 'Value', 'Lease', '#Since revision']}>
      ${kvs.map((kv, i) => html`<tr key=${kv.key}>
        <td>${position + i ? `Waiter ${count(position + i)}` : html`<${Badge} tone="good">Holder<//>`}</td>
        <td><${KeyLink} name=${kv.key} /></td>
        <td class="mono">${showKey(kv.value.slice(0, SHOWN_VALUE_BYTES))}</td>
        <td class="mono nowrap">${kv.lease && html`<${LeaseLink} id=${kv.lease} />`}</td>
        <td class="number">${count(kv.create_revision)}</td>
      </tr>`)}
    <//>`
    : html`<${Empty} title=${position ? 'No more waiters' : 'Nobody holds this lock'} />`}<//>
<//>`;

const TimeLeft = ({ lease: { TTL = 0, grantedTTL } }) =>
  html`<td class="nowrap">${TTL < 0 ? html`<span class="muted">Unknown</span>` : html`<${Bar} value=${TTL} max=${grantedTTL} /> ${duration(TTL)}`}</td>`;

function LeaseKeys({ lease: { keys = [], key_count = 0 } }) {
  const shown = keys.slice(0, SHOWN_KEYS);
  return html`
    ${shown.map(key => html`<div><${KeyLink} name=${fromBase64(key)} /></div>`)}
    <span class="muted">${!key_count ? 'None' : key_count > shown.length && `and ${count(key_count - shown.length)} more`}</span>`;
}
