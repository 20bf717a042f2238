// What do the Pekko applications keep in the store? An application is the keys under its actd.prefix, as actd-pekko and
// actd-pekko-persistence write them.
import { html } from './lib/preact.js';
import { call, isDenied, mayRead, nextPage, read, readPage, readablePrefixes, readableRanges } from './api.js';
import { fromBase64, keyRange, parseKey, prefixRange, showKey } from './bytes.js';
import { Card, Empty, Loaded, PERIODIC, PageHeader, Paged, PagedArray, SearchField, Table, go, link, useQuery } from './components.js';
import { Entity, looksLikeState, readSequenceNr } from './entity.js';
import { count, duration } from './format.js';
import {
  CLUSTER, HIGHEST, JOURNAL, JOURNAL_ENTRY_PATTERN, JOURNAL_ID, JOURNAL_TAG, LEASE, NODES, NUMBER_PATTERN, PROJECTION, PROJECTION_STATUS,
  SEPARATOR, SLICES_PATTERN, SNAPSHOT, STATE, STATE_TAG, UUID_PATTERN,
} from './layout.js';
import { LeaseLink } from './leases.js';

const DEFAULT_PREFIX = 'pekko/';
const PAGE_SIZE = 20;
const MAX_FOLDERS = 100;
const MAX_CHILDREN = 200;
const PARALLEL_CALLS = 4;
const MAX_OWNER_BYTES = 256;
const MAX_WORKERS = 2048;
const MAX_STATUS_BYTES = 2048;
const NODE_KEY = new RegExp(`^([^]*?)/${NODES}([^]*)$`);
const SLICES_KEY = new RegExp(`^${SLICES_PATTERN}$`);

const endsWithSequenceNr = ({ key }) => new RegExp(`${SEPARATOR}${NUMBER_PATTERN}$`).test(key);

/** The folders under an application's prefix, and how the first key-value of each looks. Other programs use the same names. */
const FOLDERS = {
  [CLUSTER]: ({ value }) => new RegExp(`^${UUID_PATTERN}$`).test(value),
  [LEASE]: ({ value }) => new RegExp(`\n${UUID_PATTERN}$`).test(value),
  [JOURNAL]: ({ key }) => new RegExp(`${SEPARATOR}${JOURNAL_ENTRY_PATTERN}$`).test(key),
  [JOURNAL_ID]: ({ value }) => !value,
  [JOURNAL_TAG]: endsWithSequenceNr,
  [SNAPSHOT]: endsWithSequenceNr,
  [STATE]: ({ value }) => looksLikeState(value),
  [STATE_TAG]: ({ key, value }) => key.includes(SEPARATOR) && !value,
};

/** Returns { prefix } if the folder is one of an application, and else its { children } and whether it has `more`. */
async function inspectFolder(folder) {
  const name = Object.keys(FOLDERS).find(name => folder.endsWith(name));
  const [first] = name ? (await read(prefixRange(folder), { limit: 1 })).kvs : [];
  if (first && FOLDERS[name](first)) return { prefix: folder.slice(0, -name.length) };
  const page = await call('actd/usage', { prefix: btoa(folder), count_only: true, serializable: true, limit: MAX_CHILDREN });
  const children = (page.children ?? []).map(child => fromBase64(child.prefix)).filter(child => child !== folder && child.endsWith('/'));
  return { children, more: Boolean(page.next_page_token) };
}

/** Searches the folders breadth first, but those with a promising name at once. Returns { prefixes, complete }. */
async function findApplications(signal) {
  const isPromising = folder => /pekko/i.test(folder.match(/[^/]*\/?$/)[0]) || Object.keys(FOLDERS).some(name => folder.endsWith(name));
  const queue = [...readablePrefixes()];
  if (mayRead(prefixRange(DEFAULT_PREFIX))) queue.unshift(DEFAULT_PREFIX);
  const [visited, prefixes] = [new Set(), new Set()];
  let complete = true;
  while (queue.length && visited.size < MAX_FOLDERS && !signal.aborted) {
    const folders = [...new Set(queue.splice(0, PARALLEL_CALLS))].filter(folder => !visited.has(folder));
    for (const folder of folders) visited.add(folder);
    for (const { prefix, children = [], more } of await Promise.all(folders.map(inspectFolder))) {
      if (prefix !== undefined) prefixes.add(prefix);
      if (more) complete = false;
      for (const child of children) queue[isPromising(child) ? 'unshift' : 'push'](child);
    }
  }
  return { prefixes: [...prefixes].sort(), complete: complete && !queue.length };
}

/** `id` is a persistence ID, and `to` the newest of its events to show. */
export function Pekko({ parameters: { prefix, search = '', id, to } }) {
  if (id !== undefined) return html`<${Entity} key="${prefix}\0${id}" prefix=${prefix ?? DEFAULT_PREFIX} id=${id} to=${Number(to)} />`;
  return html`<${Applications} chosen=${prefix} search=${search} />`;
}

function Applications({ chosen, search }) {
  const query = useQuery(findApplications, []);
  const { prefixes = [], complete } = query.data ?? {};
  const prefix = chosen ?? prefixes[0];
  function open(event) {
    event.preventDefault();
    go('pekko', { prefix: parseKey(event.target.elements.prefix.value) });
    event.target.reset();
  }
  return html`
    <${PageHeader} title="Pekko">
      ${prefix !== undefined && html`<${SearchField} value=${search} placeholder="Persistence ID" onSearch=${search => go('pekko', { prefix, search })} />`}
    <//>
    <form id="applications" class="actions" onSubmit=${open}>
      ${[...new Set([...prefixes, prefix])].filter(each => each !== undefined).map(each => html`
        <a key=${each} class="button mono" href=${link('pekko', { prefix: each })} aria-current=${String(each === prefix)}>${showKey(each) || 'No prefix'}</a>`)}
      <input key="input" class="mono" name="prefix" placeholder="Another actd.prefix" aria-label="Another actd.prefix" />
      ${complete === false && html`<span class="muted">Not all folders were searched. If an application is missing, enter its prefix.</span>`}
    </form>
    ${prefix !== undefined ? html`<${Application} key=${prefix} prefix=${prefix} search=${search} />` : html`<${Loaded} query=${query}>${() => html`
      <${Card}><${Empty} title="No Pekko applications found">An application appears here when it keeps its nodes, leases or entities in keys that you may read.<//><//>`}<//>`}`;
}

const Application = ({ prefix, search }) => html`
  ${!search && html`
    <${Section} id="nodes" title="Nodes" folder="${prefix}${CLUSTER}" view=${Nodes} />
    <${Section} id="pekko-leases" title="Leases" folder="${prefix}${LEASE}" view=${Leases} />
    <${Section} id="projections" title="Projections" folder="${prefix}${PROJECTION_STATUS}" view=${Projections} prefix=${prefix} />`}
  <div class="columns" key=${search}>
    <${Section} id="entities" title="Event-sourced entities" folder="${prefix}${JOURNAL_ID}" view=${Entities} prefix=${prefix} search=${search} />
    <${Section} id="states" title="Durable states" folder="${prefix}${STATE}" view=${States} prefix=${prefix} search=${search} />
  </div>`;

const Section = ({ id, title, view, ...properties }) => html`<${Card} id=${id} title=${title}>
  ${readableRanges(properties.folder).length ? html`<${view} ...${properties} />` : none('Your roles do not allow you to read this.')}
<//>`;

const none = text => html`<p class="none muted">${text}</p>`;

const Nodes = ({ folder }) => html`
  <${Paged} load=${from => readPage(readableRanges(folder), from, PAGE_SIZE, { keys_only: false })} refresh=${PERIODIC}>${kvs => {
    const nodes = kvs.map(kv => [kv, kv.key.slice(folder.length).match(NODE_KEY)]).filter(([, match]) => match);
    return !nodes.length ? none('No node is registered.') : html`<${Table} columns=${['Address', 'Cluster', 'Session', '#Since revision']}>
      ${nodes.map(([kv, [, cluster, address]]) => html`<tr key=${kv.key}>
        <td class="mono">${showKey(address)}</td>
        <td class="mono">${showKey(cluster)}</td>
        <${Session} kv=${kv} />
      </tr>`)}
    <//>`;
  }}<//>`;

const Leases = ({ folder }) => html`
  <${Paged} load=${from => readPage(readableRanges(folder), from, PAGE_SIZE, { keys_only: false })} refresh=${PERIODIC}>${kvs =>
    !kvs.length ? none('No lease is held.') : html`<${Table} columns=${['Name', 'Holder', 'Session', '#Since revision']}>
      ${kvs.map(kv => html`<tr key=${kv.key}>
        <td class="mono">${showKey(kv.key.slice(folder.length))}</td>
        <td class="mono">${showKey(kv.value.slice(0, MAX_OWNER_BYTES).split('\n')[0])}</td>
        <${Session} kv=${kv} />
      </tr>`)}
    <//>`}<//>`;

/** Returns { workers, more } for the keys NAME/KEY of a folder. A worker has `min` and `max` if its key is a range of slices. */
async function readWorkers(folder, options) {
  const { items, next } = await readPage(readableRanges(folder), undefined, MAX_WORKERS, options);
  const workers = items.map(({ key: id, value }) => {
    const [, name, key] = id.slice(folder.length).match(/^([^/]*)\/?([^]*)$/);
    const [, min, max] = key.match(SLICES_KEY)?.map(Number) ?? [];
    return { name, key, min, max, value };
  });
  return { workers, more: Boolean(next) };
}

/** Whether running workers process all events of an offset. The offsets of earlier ranges of slices remain after a rescaling. */
function isCovered(offset, running) {
  const peers = running.filter(({ name }) => name === offset.name);
  if (offset.min === undefined) return peers.some(({ key }) => key === offset.key);
  return peers.reduce((next, { min, max }) => (min <= next && max >= next ? max + 1 : next), offset.min) > offset.max;
}

/** Returns the offsets that no worker continues, and then the running workers. */
async function readProjections(prefix) {
  const [running, offsets] = await Promise.all([readWorkers(`${prefix}${PROJECTION_STATUS}`, {}), readWorkers(`${prefix}${PROJECTION}`)]);
  const stopped = running.more ? [] : offsets.workers.filter(offset => !isCovered(offset, running.workers));
  return { workers: [...stopped, ...running.workers], more: running.more || offsets.more };
}

function Projections({ prefix }) {
  const query = useQuery(() => readProjections(prefix), [], PERIODIC);
  return html`<${Loaded} query=${query}>${({ workers, more }) => !workers.length ? none('There are none.') : html`
    <${PagedArray} items=${workers} pageSize=${PAGE_SIZE}>${page => html`<${Table} columns=${['Name', 'Key', 'State', '#Lag']}>
      ${page.map(worker => html`<${ProjectionRow} key="${worker.name}/${worker.key}" worker=${worker} />`)}
    <//>`}<//>
    ${more && none(`Only the first ${count(MAX_WORKERS)} workers were read.`)}`}<//>`;
}

function ProjectionRow({ worker: { name, key, value = '' } }) {
  const [, state, lag, error] = value.slice(0, MAX_STATUS_BYTES).match(/^([A-Z]+) (\d+)\n?([^]*)$/) ?? [];
  return html`<tr>
    <td class="mono">${showKey(name)}</td>
    <td class="mono">${showKey(key)}</td>
    <td>${state ? state[0] + state.slice(1).toLowerCase() : 'No worker reports'} ${error && html`<div class="mono muted">${showKey(error)}</div>`}</td>
    <td class="number">${state ? duration(Number(lag)) : '–'}</td>
  </tr>`;
}

const Session = ({ kv }) => html`
  <td class="nowrap">${kv.lease && html`<${LeaseLink} id=${kv.lease} />`}</td>
  <td class="number">${count(kv.mod_revision)}</td>`;

/**
 * Returns a page of the IDs in a folder that contain a text, each with number(id). Search matches whole keys and needs permission for
 * the whole folder. Where that does not work, it returns the IDs that begin with the text.
 */
async function readIds(folder, search, number, token, signal) {
  const anywhere = search && !folder.toLowerCase().includes(search.toLowerCase()) && mayRead(prefixRange(folder));
  const { items, next } = anywhere
    ? await nextPage('actd/search', { prefix: btoa(folder), text: btoa(search), limit: PAGE_SIZE, page_token: token }, 'keys', signal)
    : await readPage(readableRanges(folder + search), token, PAGE_SIZE);
  const ids = items.map(item => (anywhere ? fromBase64(item) : item.key).slice(folder.length));
  const unlessDenied = error => (isDenied(error) ? undefined : Promise.reject(error));
  return { items: await Promise.all(ids.map(async id => ({ id, number: await number(id).catch(unlessDenied) }))), next };
}

const Ids = ({ prefix, folder, search, column, number }) => html`
  <${Paged} load=${(token, signal) => readIds(folder, search, number, token, signal)}>${items =>
    !items.length ? none(search ? 'No persistence ID matches.' : 'There are none.') : html`<${Table} columns=${['Persistence ID', column]}>
      ${items.map(({ id, number }) => html`<tr key=${id}>
        <td><a class="mono" href=${link('pekko', { prefix, id })}>${showKey(id)}</a></td>
        <td class="number">${number === undefined ? '–' : count(number)}</td>
      </tr>`)}
    <//>`}<//>`;

const Entities = properties => html`<${Ids} ...${properties} column="#Highest sequence number" number=${id => readSequenceNr(properties.prefix, id, HIGHEST)} />`;

const States = properties => html`<${Ids} ...${properties} column="#Version"
  number=${async id => (await read(keyRange(properties.folder + id), { keys_only: true })).kvs[0]?.version} />`;
