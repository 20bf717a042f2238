// Exports and imports keys in the format of `etcdctl get -w json`: {"kvs": [{"key": BASE64, "value": BASE64}]}.
import { html, useState } from './lib/preact.js';
import { call, read, state, update } from './api.js';
import { fromBase64, showKey } from './bytes.js';
import { Dialog, ErrorNotice, useAction } from './components.js';
import { count, plural } from './format.js';

const EXPORT_PAGE_KEYS = 500;
// Well below the defaults of --max-txn-ops and --max-request-bytes.
const BATCH_KEYS = 64;
const BATCH_BYTES = 500_000;
const PREVIEW_KEYS = 8;

export function ExportButton({ ranges }) {
  const action = useAction(async () => {
    const parts = [];
    let revision;
    for (const range of ranges) {
      for (let key = range.key; key; ) {
        const { header, kvs, more } = await read({ ...range, key }, { limit: EXPORT_PAGE_KEYS, revision });
        revision ??= header.revision;
        for (const kv of kvs) parts.push(`${parts.length ? ',' : ''}\n${JSON.stringify({ key: btoa(kv.key), value: btoa(kv.value) })}`);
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

/** Returns [key, value] pairs, with the last value of each key. */
function parse(text) {
  try {
    const entries = new Map(JSON.parse(text).kvs.map(({ key, value }) => [fromBase64(key), fromBase64(value)]));
    if (!entries.has('')) return [...entries];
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
    if (target.files.length) setEntries(parse(await target.files[0].text()));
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
