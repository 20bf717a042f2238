// Who holds this lock?
import { html, useState } from './lib/preact.js';
import { read, write } from './api.js';
import { fromBase64, prefixRange, showKey } from './bytes.js';
import { Badge, Bar, Card, Dialog, Empty, KeyLink, LIVE, PERIODIC, PageHeader, Paged, SearchField, Table, go, link } from './components.js';
import { count, duration, hexId, plural } from './format.js';

const PAGE_SIZE = 50;
const SHOWN_KEYS = 3;
const SHOWN_VALUE_BYTES = 256;
// The keys of an etcd client's lock have no values. So have those of some registries.
const KINDS = { UNKNOWN: 'Probably a lock', LOCK: 'Lock', ELECTION: 'Election', PEKKO_LEASE: 'Pekko lease' };
const AMBIGUOUS = `etcd's clients write such keys for an election, and then the oldest key is the leader's.
  Registrations look the same, and have no leader.`;

export const Leases = ({ parameters: { search = '', lock } }) => html`
  <${PageHeader} title="Locks and leases">
    <${SearchField} value=${search} placeholder="Lease ID or key" onSearch=${search => go('leases', { search })} />
  <//>
  ${lock === undefined ? html`<${Lists} key=${search} search=${search} />` : html`<${Queue} key=${lock} name=${lock} />`}`;

function Lists({ search }) {
  const request = { filter: btoa(search), limit: PAGE_SIZE };
  // A search may visit all leases, so it is not repeated.
  const refresh = search ? undefined : PERIODIC;
  const noMatches = search && html`<${Empty} title="No matches">Search for a whole lease ID, in hex or decimal, or for a part of a key.<//>`;
  const [revoking, setRevoking] = useState(null);
  const revoke = lease => html`<td class="number"><button class="risky" onClick=${() => setRevoking(lease)}>Revoke</button></td>`;
  return html`
    <div class="stack">
      <${Paged} path="actd/leases" field="leases" request=${{ ...request, holders_only: true }} refresh=${refresh}>${leases => {
        const all = leases.flatMap(lease => (lease.locks ?? []).map(lock => ({ lease, lock })));
        const { held, possible } = Object.groupBy(all, ({ lock }) => (lock.kind === 'UNKNOWN' && lock.value ? 'possible' : 'held'));
        return html`
          ${(held || !possible) && html`<${Card} id="locks" title="Locks and elections">${held
            ? html`<${Table} columns=${['Name', 'Type', 'Holder', 'Time left', '#Waiters', '']}>${held.map(({ lease, lock }) => html`<tr key=${lock.key}>
              <td><a class="mono" href=${lockLink(lock)}>${showKey(fromBase64(lock.name))}</a></td>
              <td><${Badge} tone=${lock.value && 'accent'}>${KINDS[lock.kind ?? 'LOCK']}<//></td>
              <${OldestKey} lease=${lease} lock=${lock} />
              <td class="number">${lock.kind === 'PEKKO_LEASE' ? '–' : html`<a href=${lockLink(lock)}>${count(lock.waiters)}</a>`}</td>
              ${revoke(lease)}
            </tr>`)}<//>`
            : noMatches || html`<${Empty} title="Nobody holds a lock">Locks and elections of etcd's clients and of actdctl, and Pekko's leases, appear here.<//>`}<//>`}
          ${possible && html`<${Card} id="named" title="Keys named after their leases">
            <p class="none muted">${AMBIGUOUS}</p>
            <${Table} columns=${['Name', 'Oldest key', 'Time left', '#Keys', '']}>${possible.map(({ lease, lock }) => html`<tr key=${lock.key}>
              <td><a class="mono" href=${lockLink(lock)}>${showKey(fromBase64(lock.name))}</a></td>
              <${OldestKey} lease=${lease} lock=${lock} />
              <td class="number"><a href=${lockLink(lock)}>${count(Number(lock.waiters ?? 0) + 1)}</a></td>
              ${revoke(lease)}
            </tr>`)}<//>
          <//>`}
          ${leases.some(lease => lease.more_locks) && html`<p class="pager muted">A lease has more locks than fit here. Search for them by name.</p>`}`;
      }}<//>
    </div>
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

const OldestKey = ({ lease, lock }) => html`
  <td class="mono">
    ${lock.value && html`<b>${showKey(fromBase64(lock.value))}</b>, `}
    <a class="nowrap" href=${link('keys', { key: fromBase64(lock.key) })}>lease ${hexId(lease.ID)}</a>
  </td>
  <${TimeLeft} lease=${lease} />`;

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

const Queue = ({ name }) => html`<${Card} id="queue" title="Keys of ${showKey(name)}, oldest first">
  <${Paged} load=${token => readQueue(name, token)} refresh=${LIVE}>${(kvs, { position }) => kvs.length
    ? html`<p class="none muted">In a lock or an election, the oldest key is the holder's, and the others wait in this order.</p>
      <${Table} columns=${['Position', 'Key', 'Value', 'Lease', '#Since revision']}>
      ${kvs.map((kv, i) => html`<tr key=${kv.key}>
        <td>${position + i ? `${count(position + i + 1)}${kv.value ? '' : ', waits'}` : html`<${Badge} tone="good">${kv.value ? 'Oldest' : 'Holder'}<//>`}</td>
        <td><${KeyLink} name=${kv.key} /></td>
        <td class="mono">${showKey(kv.value.slice(0, SHOWN_VALUE_BYTES))}</td>
        <td class="mono nowrap">${kv.lease && html`<${LeaseLink} id=${kv.lease} />`}</td>
        <td class="number">${count(kv.create_revision)}</td>
      </tr>`)}
    <//>`
    : html`<${Empty} title=${position ? 'No more keys' : 'No keys'} />`}<//>
<//>`;

const TimeLeft = ({ lease: { TTL = 0, grantedTTL } }) =>
  html`<td class="nowrap">${TTL < 0 ? html`<span class="muted">Unknown</span>` : html`<${Bar} value=${TTL} max=${grantedTTL} /> ${duration(TTL)}`}</td>`;

function LeaseKeys({ lease: { keys = [], key_count = 0 } }) {
  const shown = keys.slice(0, SHOWN_KEYS);
  return html`
    ${shown.map(key => html`<div><${KeyLink} name=${fromBase64(key)} /></div>`)}
    <span class="muted">${!key_count ? 'None' : key_count > shown.length && `and ${count(key_count - shown.length)} more`}</span>`;
}
