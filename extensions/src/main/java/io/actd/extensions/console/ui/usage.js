// What fills the store?
import { html } from './lib/preact.js';
import { call, isRoot, readablePrefixes, write } from './api.js';
import { fromBase64, showKey } from './bytes.js';
import {
  Bar, Breadcrumbs, Card, Dialog, DialogButton, Empty, KeyLink, Loaded, PageHeader, PermittedPrefixes, Table, link, useQuery,
} from './components.js';
import { count, decimal, size } from './format.js';

const MAX_CHILDREN = 100;
const COLUMNS = [
  { order: 'KEYS', title: 'Keys', field: 'keys', format: count },
  { order: 'LIVE_BYTES', title: 'Live size', field: 'live_bytes', format: size },
  { order: 'HISTORY_BYTES', title: 'History', field: 'history_bytes', format: size },
  { order: 'WRITES', title: 'Writes/s', field: 'writes_per_second', format: decimal },
];

export const Usage = ({ parameters: { prefix = readablePrefixes()[0] ?? '', order } }) =>
  html`<${Report} key=${prefix} prefix=${prefix} sorted=${COLUMNS.find(column => column.order === order) ?? COLUMNS[1]} />`;

/** Usage scans the key index, so it does not refresh by itself. */
function Report({ prefix, sorted }) {
  const query = useQuery(async () => {
    const usageOf = prefix => call('actd/usage', { prefix: btoa(prefix), order: sorted.order, limit: MAX_CHILDREN, hot_keys: 10, serializable: true });
    const [usage, { quotas = [] }] = await Promise.all([usageOf(prefix), call('actd/quota/list', { serializable: true })]);
    // The folder "/" says nothing as a row, so its children take its place.
    const children = usage.children ?? [];
    const slash = children.findIndex(child => fromBase64(child.prefix) === '/');
    if (!prefix && slash >= 0) children.splice(slash, 1, ...((await usageOf('/')).children ?? []));
    children.sort((a, b) => (b[sorted.field] ?? 0) - (a[sorted.field] ?? 0));
    return { ...usage, children: children.slice(0, MAX_CHILDREN), quotas: new Map(quotas.map(used => [fromBase64(used.quota.prefix), used])) };
  }, [sorted]);
  return html`
    <${PageHeader} title="Usage">
      <${QuotaButton} prefix=${prefix} quotas=${query.data?.quotas} label="Set quota" />
      <button onClick=${query.retry}>Refresh</button>
    <//>
    <${PermittedPrefixes} page="usage" />
    <${Loaded} query=${query}>${({ total = {}, children, hot_keys, quotas }) => html`
      <div class="tiles">${COLUMNS.map(({ title, field, format }) => html`
        <section class="card chart"><h2>${title}</h2><p><b>${format(total[field])}</b></p></section>`)}</div>
      <${Card} id="prefixes">
        <header><${Breadcrumbs} page="usage" path=${prefix} /><a class="button" href=${link('keys', { prefix })}>Browse</a></header>
        ${children.length
          ? html`<${Children} prefix=${prefix} rows=${children} total=${total} quotas=${quotas} sorted=${sorted} />`
          : html`<${Empty} title="Nothing is stored here" />`}
      <//>
      <div class="columns"><${HotKeys} keys=${hot_keys} /><${Quotas} quotas=${quotas} /></div>`}<//>`;
}

const sortableHead = (prefix, sorted) => html`
  <th>Prefix</th><th>Share</th>
  ${COLUMNS.map(column => html`<th class="number" aria-sort=${column === sorted ? 'descending' : null}>
    <a href=${link('usage', { prefix, order: column.order })}>${column.title}</a>
  </th>`)}
  <th>Quota</th>`;

const Children = ({ prefix, rows, total, quotas, sorted }) => html`
<${Table} columns=${['Prefix', 'Share', ...COLUMNS.map(({ title }) => title), 'Quota']} head=${sortableHead(prefix, sorted)}>
  ${rows.map(row => {
    const name = fromBase64(row.prefix);
    return html`<tr key=${name}>
      <td>${name !== prefix && name.endsWith('/') ? html`<${PrefixLink} prefix=${name} />` : html`<${KeyLink} name=${name} />`}</td>
      <td><${Bar} value=${row[sorted.field]} max=${total[sorted.field]} /></td>
      ${COLUMNS.map(({ field, format }) => html`<td class="number">${format(row[field])}</td>`)}
      <td><div class="actions">
        ${quotas.has(name) && html`<${QuotaBar} used=${quotas.get(name)} />`}
        ${name.endsWith('/') && html`<${QuotaButton} prefix=${name} quotas=${quotas} label=${quotas.has(name) ? 'Change' : 'Set quota'} />`}
      </div></td>
    </tr>`;
  })}
<//>
${rows.length === MAX_CHILDREN && html`<p class="pager muted">The top ${MAX_CHILDREN}</p>`}`;

const PrefixLink = ({ prefix }) => html`<a class="mono" href=${link('usage', { prefix })}>${showKey(prefix) || 'All keys'}</a>`;

function QuotaBar({ used: { quota, keys, live_bytes, history_bytes, history_limit_bytes } }) {
  const share = Math.max(keys / quota.max_keys || 0, live_bytes / quota.max_bytes || 0, history_bytes / history_limit_bytes || 0);
  return html`<span class="nowrap"><${Bar} value=${share} max=${1} tone=${share >= 1 ? 'bad' : share >= 0.8 ? 'warn' : 'good'} /> ${Math.floor(share * 100)}%</span>`;
}

const HotKeys = ({ keys }) => html`<${Card} id="hot-keys" title="Hot keys">
  ${keys ? html`<${Table} columns=${['Key', '#Writes/s']}>${keys.map(key => html`
    <tr><td><${KeyLink} name=${fromBase64(key.prefix)} /></td><td class="number">${decimal(key.writes_per_second)}</td></tr>`)}<//>`
    : html`<${Empty} title="No writes in the last minute" />`}
<//>`;

const Quotas = ({ quotas }) => html`<${Card} id="quotas" title="Quotas">
  ${quotas.size ? html`<${Table} columns=${['Prefix', '#Keys', '#Live size', 'Used']}>${[...quotas].map(([prefix, used]) => html`<tr>
    <td><${PrefixLink} prefix=${prefix} /></td>
    <td class="number">${count(used.keys)}${used.quota.max_keys && ` of ${count(used.quota.max_keys)}`}</td>
    <td class="number">${size(used.live_bytes)}${used.quota.max_bytes && ` of ${size(used.quota.max_bytes)}`}</td>
    <td><${QuotaBar} used=${used} /></td>
  </tr>`)}<//>` : html`<${Empty} title="No quotas">A quota limits the keys or the size of a prefix.<//>`}
<//>`;

const QuotaButton = ({ prefix, quotas, label }) => isRoot() && html`<${DialogButton} label=${label} disabled=${!quotas}>${close => html`
  <${QuotaDialog} prefix=${prefix} quota=${quotas.get(prefix)?.quota} onClose=${close} />`}<//>`;

function QuotaDialog({ prefix, quota = {}, onClose }) {
  const set = ({ keys, bytes, history }) => write('actd/quota/set', {
    quota: { prefix: btoa(prefix), max_keys: keys || 0, max_bytes: bytes || 0, max_history_bytes: history || 0 },
  });
  return html`<${Dialog} title="Quota of ${showKey(prefix) || 'all keys'}" action="Save quota" onConfirm=${set} onClose=${onClose}>
    <p>Writes beyond a limit fail. Leave all fields empty to remove the quota.</p>
    <label>Maximum number of keys<input name="keys" type="number" min="1" defaultValue=${quota.max_keys} /></label>
    <label>Maximum live size in bytes<input name="bytes" type="number" min="1" defaultValue=${quota.max_bytes} /></label>
    <label>Maximum history in bytes<input name="history" type="number" min="1" placeholder="default" defaultValue=${quota.max_history_bytes} /></label>
  <//>`;
}
