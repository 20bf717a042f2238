// Exports and imports keys in the format of `etcdctl get -w json`: {"kvs": [{"key": BASE64, "value": BASE64}]}.
import { html, useState } from './lib/preact.js';
import { call, decodeKv, read, state, update } from './api.js';
import { showKey } from './bytes.js';
import { Dialog, ErrorNotice, useAction } from './components.js';
import { count, plural } from './format.js';

const EXPORT_PAGE_KEYS = 500;
// Well below the defaults of --max-txn-ops and --max-request-bytes.
const BATCH_KEYS = 64;
const BATCH_BYTES = 500_000;
const PREVIEW_KEYS = 8;

/** An import does not restore the version and the lease, but recognizes queues and locks by them. */
const toJson = ({ key, value, version, lease }) => `{"key":"${btoa(key)}","version":${version},"value":"${btoa(value)}"${lease ? `,"lease":${lease}` : ''}}`;

const endsWithUuid = value => /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(value);
/** Both numbers are rounded in the same way. */
const isNamedAfter = (lease, key) => parseInt(key.match(/\/(-?[0-9a-f]{1,16})(-[0-9]+)?$/)?.[1], 16) === lease;

/** The keys that an import refuses, by the reason. The rules of an undo are in ProtectedKey.java. */
const PROTECTED = {
  'a Pekko journal. Entities could lose events, and a projection could repeat or miss them':
    ({ key }) => (key.includes('\0') ? /^[^\0]*(journal|snapshot|state)(-[a-z]{1,16})?\//.test(key) : key.includes('journal-id/')),
  'a Pekko durable state. Its revision cannot be restored, and a projection could miss the change':
    ({ key, value }) => key.includes('state/') && /^[\x01-\x03]\0[^]{15}/.test(value),
  'a Pekko projection. It could repeat or miss events':
    ({ key, value }) => /projection\/[^/]+\//.test(key) && /^[0-9]+($|:[-0-9]+:)/.test(value),
  'the membership of a Pekko cluster. A second cluster could form':
    ({ key, value, lease }) => (/cluster\/[^/]+\/id$/.test(key) && endsWithUuid(value)) || (lease && /cluster\/[^/]+\/nodes\//.test(key)),
  'a lock, an election or a similar use of a session. Without its lease, it would never be released':
    ({ key, value, lease }) => lease && (isNamedAfter(lease, key) || (/(lease|loan)\//.test(key) && endsWithUuid(value))),
  'a queue. Items could be lost, or completed twice':
    ({ key, value, version }) => /\/(items|claims)\/0{6}[0-9a-f]{10}$/.test(key) || (key.endsWith('/last') && value === String(version)),
  'the coordination of Kubernetes. Its elections, address allocation or compaction could go wrong':
    ({ key, value }) => key === 'compact_rev_key' || (value.startsWith('k8s')
      && /\/(leases\/[^/]+\/[^/]+|(masterleases|ipaddresses)\/[^/]+|ranges\/(secondary)?service(ips|nodeports))$/.test(key)),
};

export function ExportButton({ ranges }) {
  const action = useAction(async () => {
    const parts = [];
    let revision;
    for (const range of ranges) {
      for (let key = range.key; key; ) {
        const { header, kvs, more } = await read({ ...range, key }, { limit: EXPORT_PAGE_KEYS, revision });
        revision ??= header.revision;
        for (const kv of kvs) parts.push(`${parts.length ? ',' : ''}\n${toJson(kv)}`);
        key = more && kvs.at(-1).key + '\0';
      }
    }
    const href = URL.createObjectURL(new Blob(['{"kvs":[', ...parts, '\n]}\n'], { type: 'application/json' }));
    Object.assign(document.createElement('a'), { href, download: `actd-${revision}.json` }).click();
    URL.revokeObjectURL(href);
  });
  return html`<${ErrorNotice} error=${action.error} />
    <button disabled=${action.busy || !ranges.length} onClick=${action.run}>${action.busy ? 'Exporting…' : 'Export'}</button>`;
}

/** Returns [key, value] pairs, with the last value of each key. Throws if the text is malformed or has a protected key. */
export function parseImport(text) {
  const kvs = parse(text);
  for (const [harm, matches] of Object.entries(PROTECTED)) {
    const found = kvs.find(matches);
    if (found) throw new Error(`This file cannot be imported. It has the key ${showKey(found.key)}, which is part of ${harm}.`);
  }
  return [...new Map(kvs.map(({ key, value }) => [key, value]))];
}

function parse(text) {
  try {
    const kvs = JSON.parse(text).kvs.map(kv => ({ ...decodeKv(kv), lease: Number(kv.lease ?? 0) }));
    if (kvs.every(({ key }) => key)) return kvs;
  } catch {
    // reported below
  }
  throw new Error('This file is not an export. It must be JSON with a list "kvs" of keys and values in base64.');
}

function* batches(entries) {
  let batch = [], bytes = 0;
  for (const [key, value] of entries) {
    if (batch.length === BATCH_KEYS || (batch.length && bytes + key.length + value.length > BATCH_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push({ request_put: { key: btoa(key), value: btoa(value) } });
    bytes += key.length + value.length;
  }
  yield batch;
}

export function ImportDialog({ onClose }) {
  const [entries, setEntries] = useState([]);
  const choose = useAction(async ({ target }) => {
    setEntries([]);
    if (target.files.length) setEntries(parseImport(await target.files[0].text()));
  });
  async function put() {
    let done = 0;
    try {
      for (const success of batches(entries)) {
        await call('kv/txn', { success });
        done += success.length;
      }
    } catch (error) {
      throw new Error(`Stopped after ${count(done)} of ${plural(entries.length, 'key')}: ${error.message}`);
    } finally {
      update({ generation: state.generation + 1 });
    }
  }
  return html`<${Dialog} title="Import keys" action="Import ${plural(entries.length, 'key')}" danger disabled=${!entries.length} onConfirm=${put} onClose=${onClose}>
    <p>Choose an export, or the output of <span class="mono">etcdctl get -w json</span>. Keys that exist are overwritten.</p>
    <input type="file" accept=".json" aria-label="File" onChange=${choose.run} />
    <${ErrorNotice} error=${choose.error} />
    ${entries.length > 0 && html`<pre class="value">
      ${entries.slice(0, PREVIEW_KEYS).map(([key]) => showKey(key)).join('\n')}${entries.length > PREVIEW_KEYS && '\n…'}
    </pre>`}
  <//>`;
}
