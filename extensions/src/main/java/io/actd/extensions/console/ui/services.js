// Which services are up? Joins the instances with the definitions and the states of their checks, all by NAME/ADDRESS.
import { html, useMemo, useRef, useState } from './lib/preact.js';
import { call, read, readableRanges, state } from './api.js';
import { contains, rangeFields, showKey, utf8 } from './bytes.js';
import { Badge, Card, Empty, Icon, Loaded, PageHeader, PagedArray, Table, link, useQuery } from './components.js';
import { count, hexId, plural, time } from './format.js';
import { parseJson } from './values.js';

export const CHECKS = '/health/checks/';
const STATES = '/health/status/';
const KEYS_PER_READ = 1000;
const PAGE_SIZE = 25;
const MAX_TEXT_LENGTH = 300;
const REFRESH = { millis: 2000, onlyAfterChange: true };
/** The tone of each health, worst first. */
const TONES = { critical: 'bad', invalid: 'warn', pending: 'warn', unknown: '', unchecked: '', passing: 'good' };
const HEALTHS = Object.keys(TONES);

const text = field => (typeof field === 'string' ? field.slice(0, MAX_TEXT_LENGTH) : '');
const capitalize = word => word[0].toUpperCase() + word.slice(1);

const HOST_NAME = /^(?=.{1,253}\.?$)([\w-]{1,63}\.)*(?!\d+\.?$)[\w-]{1,63}\.?$/;
const IPV4 = /^((25[0-5]|(2[0-4]|1\d|[1-9])?\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9])?\d)$/;
const isIpv6 = host => /^[\da-f:.]+$/i.test(host) && URL.canParse(`http://[${host}]`);

/** The rule of io.actd.protocol.naming.Address. */
function isAddress(address) {
  const [, ipv6 = '', host = '', port = 0] = /^(?:\[(.*)]|([^:]*))(?::(\d*))?$/.exec(address) ?? ['', address];
  return port <= 65535 && (isIpv6(ipv6) || IPV4.test(host) || HOST_NAME.test(host));
}

/** Returns `previous` with a newer revision if only other keys have changed since, and else reads all instances. */
async function refreshInstances(previous, servicePrefix, signal) {
  if (!previous) return readInstances(servicePrefix, signal);
  let revision;
  for (const range of [servicePrefix, CHECKS, STATES].flatMap(readableRanges)) {
    const request = { ...rangeFields(range), after_revision: previous.revision, limit: 1, keys_only: true, serializable: true };
    // Fails after a compaction.
    const page = await call('actd/changes', request).catch(() => null);
    if (!page || page.changes || page.next_page_token) return readInstances(servicePrefix, signal);
    revision ??= page.header.revision;
  }
  return { ...previous, revision };
}

/** Returns { all, revision }: the instances that the user may read. */
async function readInstances(servicePrefix, signal) {
  let revision;
  /** The keys under a prefix by the rest of their names. Of a value, only pick(json) is kept. */
  async function records(prefix, pick) {
    const found = new Map();
    for (const range of readableRanges(prefix)) {
      for (let key = range.key; key && !signal.aborted; ) {
        const { header, kvs, more } = await read({ ...range, key }, { limit: KEYS_PER_READ, revision });
        revision ??= header.revision;
        for (const { value, ...kv } of kvs) found.set(kv.key.slice(prefix.length), { ...kv, ...pick(parseJson(value) ?? {}) });
        key = more && kvs.at(-1).key + '\0';
      }
    }
    return found;
  }
  const published = await records(servicePrefix, json => ({
    address: text(Object.entries(json).findLast(([name, value]) => /^addr$/i.test(name) && value !== null)?.[1]),
  }));
  // The other fields of a definition may hold secrets.
  const checks = await records(CHECKS, ({ type }) => ({ type: text(type) }));
  const results = await records(STATES, ({ status, output, since }) => ({ status, output: text(output), since: Number.isInteger(since) && since }));
  const ranges = readableRanges('');
  const all = [...new Set([...published.keys(), ...checks.keys()])].sort().map(id => {
    const readable = [servicePrefix, CHECKS, STATES].every(prefix => ranges.some(range => contains(range, prefix + id)));
    return instance(id, published.get(id), checks.get(id), results.get(id), readable);
  });
  return { all, revision };
}

export function instance(id, record, check, storedResult, readable) {
  // A result may be left over from an earlier check of this instance.
  const result = Number(storedResult?.mod_revision) > Number(check?.create_revision) ? storedResult : undefined;
  const slash = id.lastIndexOf('/');
  function health() {
    if (result?.status === 'critical') return 'critical';
    if (record && (slash < 1 || !isAddress(record.address))) return 'invalid';
    if (record && result?.status === 'passing') return 'passing';
    return !readable ? 'unknown' : check ? 'pending' : 'unchecked';
  }
  return {
    service: showKey(slash < 0 ? id : id.slice(0, slash)), address: record?.address || showKey(id.slice(slash + 1)), health: health(),
    key: (record ?? result)?.key, lease: (record ?? check).lease, check: check?.type, output: result?.output, since: result?.since,
  };
}

/** Returns [health, count] for each health that occurs, worst first. */
const countByHealth = instances =>
  HEALTHS.map(health => [health, instances.filter(each => each.health === health).length]).filter(([, number]) => number);

/** Sorts services by their worst health, then by the share of their instances that have it. */
function groupByService(all) {
  const worstFirst = (a, b) => HEALTHS.indexOf(a.health) - HEALTHS.indexOf(b.health);
  return [...Map.groupBy(all, ({ service }) => service)].map(([name, instances]) => {
    const counts = countByHealth(instances);
    const [[health, number]] = counts;
    return { name, health, counts, share: number / instances.length, total: instances.length, instances: instances.sort(worstFirst) };
  }).sort((a, b) => worstFirst(a, b) || b.share - a.share);
}

export function Services({ parameters: { health } }) {
  const prefix = utf8(state.status.service_prefix ?? '');
  const [filter, setFilter] = useState('');
  const previous = useRef();
  const query = useQuery(signal => refreshInstances(previous.current, prefix, signal), [], REFRESH);
  previous.current = query.data;
  return html`
    <${PageHeader} title="Services">
      <input type="search" placeholder="Name or address  ( / )" aria-label="Filter" value=${filter} onInput=${event => setFilter(event.target.value)} />
    <//>
    <${Loaded} query=${query}>${({ all }) => all.length
      ? html`<${ServiceList} all=${all} health=${health} filter=${filter.trim().toLowerCase()} />`
      : html`<${Card}><${Empty} title="No services">
          Instances are the keys under <span class="mono">${showKey(prefix)}</span> that you may read. Add one with <span class="mono">actdctl service register</span>.
        <//><//>`}<//>`;
}

function ServiceList({ all, health, filter }) {
  const [counts, services] = useMemo(() => [countByHealth(all), groupByService(all)], [all]);
  const shown = useMemo(() => {
    const matches = each => (!health || each.health === health) && `${each.service} ${each.address}`.toLowerCase().includes(filter);
    return services.map(service => ({ ...service, instances: service.instances.filter(matches) })).filter(({ instances }) => instances.length);
  }, [services, health, filter]);
  return html`
    <div id="healths" class="actions">
      <a class="button" href=${link('services')} aria-current=${String(!health)}>All <b>${count(all.length)}</b></a>
      ${counts.map(([name, number]) => html`<a class="button" href=${link('services', { health: name })} aria-current=${String(name === health)}>
        <${Health} health=${name} /> <b>${count(number)}</b>
      </a>`)}
    </div>
    <${Card} id="services">
      <${PagedArray} key="${health} ${filter}" items=${shown} pageSize=${PAGE_SIZE}>
        ${page => page.map(service => html`<${Service} key=${service.name} ...${service} alone=${shown.length === 1} />`)}
      <//>
      ${!shown.length && html`<${Empty} title="No matches" />`}
    <//>`;
}

const Health = ({ health }) => html`<i class="dot ${TONES[health]}" />${capitalize(health)}`;

/** `instances` are those that match the filters. `counts` and `total` cover all. */
function Service({ name, counts, total, instances, alone }) {
  const [open, setOpen] = useState(alone);
  const [worst] = instances;
  return html`<section class="service">
    <button class="summary" aria-expanded=${String(open)} onClick=${() => setOpen(!open)}>
      <b><${Icon} name="chevron" />${name}</b>
      <span class="actions">
        <span class="muted">${plural(total, 'instance')}</span>
        ${counts.map(([health, number]) => html`<${Badge} tone=${TONES[health]}>${count(number)} ${health}<//>`)}
      </span>
      ${!open && ['critical', 'invalid'].includes(worst.health) && html`
        <span class="muted worst"><span class="mono">${worst.address}</span> ${worst.output}</span>`}
    </button>
    ${open && html`<${PagedArray} items=${instances} pageSize=${PAGE_SIZE}>${page => html`<${Instances} instances=${page} />`}<//>`}
  </section>`;
}

const Instances = ({ instances }) => html`<${Table} columns=${['Instance', 'State', 'Check', 'Since', 'Lease', 'Output']}>
  ${instances.map(({ address, key, lease, health, check, output, since }) => html`<tr>
    <td class="mono">${key ? html`<a href=${link('keys', { key })}>${address}</a>` : address}</td>
    <td><${Health} health=${health} /></td>
    <td>${check?.toUpperCase()}</td>
    <td>${since ? time(since) : null}</td>
    <td class="mono muted">${lease && hexId(lease)}</td>
    <td class="muted">${output}</td>
  </tr>`)}
<//>`;
