// Which services are up? Joins the instances with the definitions and the states of their checks, all by NAME/ADDRESS.
import { html, useState } from './lib/preact.js';
import { read, readableRanges, state } from './api.js';
import { showKey, utf8 } from './bytes.js';
import { Badge, Card, Empty, LIVE, Loaded, PageHeader, Table, link, useQuery } from './components.js';
import { count, hexId, time } from './format.js';
import { parseJson } from './values.js';

const CHECKS = '/health/checks/';
const STATES = '/health/status/';
const MAX_RECORDS = 5000;

/** The key-values under a prefix that the user may read, by the rest of their keys. */
async function records(prefix) {
  const pages = await Promise.all(readableRanges(prefix).map(range => read(range, { limit: MAX_RECORDS })));
  return new Map(pages.flatMap(page => page.kvs).map(kv => [kv.key.slice(prefix.length), { ...kv, json: parseJson(kv.value) ?? {} }]));
}

const text = field => (typeof field === 'string' ? field : '');

const HOST_NAME = /^(?=.{1,253}\.?$)([\w-]{1,63}\.)*(?!\d+\.?$)[\w-]{1,63}\.?$/;
const IPV4 = /^((25[0-5]|(2[0-4]|1\d|[1-9])?\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9])?\d)$/;
const isIpv6 = host => /^[\da-f:.]+$/i.test(host) && URL.canParse(`http://[${host}]`);

/** The rule of io.actd.protocol.naming.Address. */
function isAddress(address) {
  const [, ipv6 = '', host = '', port = 0] = /^(?:\[(.*)]|([^:]*))(?::(\d*))?$/.exec(address) ?? ['', address];
  return port <= 65535 && (isIpv6(ipv6) || IPV4.test(host) || HOST_NAME.test(host));
}

function instance(id, record, check, result) {
  const address = text(Object.entries(record?.json ?? {}).findLast(([name, value]) => /^addr$/i.test(name) && value !== null)?.[1]);
  const slash = id.lastIndexOf('/');
  const [tone, label] = !record ? (result?.json.status === 'critical' ? ['bad', 'Critical'] : ['warn', 'Pending'])
    : slash < 1 || !isAddress(address) ? ['warn', 'Invalid record'] : ['good', check ? 'Passing' : 'Registered'];
  const { key, lease } = record ?? check;
  return {
    service: showKey(slash < 0 ? id : id.slice(0, slash)), address: address || showKey(id.slice(slash + 1)), key, lease, tone, label,
    check: text(check?.json.type), output: text(result?.json.output), since: Number.isInteger(result?.json.since) && result.json.since,
  };
}

export function Services() {
  const prefix = utf8(state.status.service_prefix ?? '');
  const [filter, setFilter] = useState('');
  const query = useQuery(async () => {
    const [instances, checks, results] = await Promise.all([prefix, CHECKS, STATES].map(records));
    const ids = [...new Set([...instances.keys(), ...checks.keys()])].sort();
    return ids.map(id => instance(id, instances.get(id), checks.get(id), results.get(id)));
  }, [prefix], LIVE);
  return html`
    <${PageHeader} title="Services">
      <input type="search" placeholder="Filter  ( / )" aria-label="Filter" value=${filter} onInput=${event => setFilter(event.target.value)} />
    <//>
    <${Loaded} query=${query}>${all => {
      const services = Map.groupBy(all.filter(({ service, address }) => `${service} ${address}`.includes(filter)), ({ service }) => service);
      return html`
        ${all.length >= MAX_RECORDS && html`<p class="notice warn">Only the first ${count(MAX_RECORDS)} instances were read.</p>`}
        ${[...services].map(([name, instances]) => html`<${Service} key=${name} name=${name} instances=${instances} />`)}
        ${!services.size && html`<${Card}><${Empty} title=${all.length ? 'No matches' : 'No services'}>
          Instances are the keys under <span class="mono">${showKey(prefix)}</span> that you may read. Add one with <span class="mono">actdctl service register</span>.
        <//><//>`}`;
    }}<//>`;
}

function Service({ name, instances }) {
  const up = instances.filter(({ tone }) => tone === 'good').length;
  return html`<section class="card service">
    <header><h2>${name}</h2><${Badge} tone=${up === instances.length ? 'good' : up ? 'warn' : 'bad'}>${up} of ${instances.length} up<//></header>
    <${Table} columns=${['Instance', 'State', 'Check', 'Since', 'Lease', 'Output']}>
      ${instances.map(({ address, key, lease, tone, label, check, output, since }) => html`<tr>
        <td><a class="mono" href=${link('keys', { key })}>${address}</a></td>
        <td><i class="dot ${tone}" />${label}</td>
        <td>${check.toUpperCase() || '–'}</td>
        <td>${since ? time(since) : '–'}</td>
        <td class="mono muted">${lease ? hexId(lease) : '–'}</td>
        <td class="muted">${output}</td>
      </tr>`)}
    <//>
  </section>`;
}
