// Exports and imports keys in the format of `etcdctl get -w json`: {"kvs": [{"key": BASE64, "value": BASE64}]}.
import { html, useState } from './lib/preact.js';
import { call, decodeKv, read, state, update } from './api.js';
import { showKey } from './bytes.js';
import { Bar, Dialog, ErrorNotice, useAction } from './components.js';
import { count, plural } from './format.js';

const EXPORT_PAGE_KEYS = 500;
// Well below the defaults of --max-txn-ops and --max-request-bytes.
const BATCH_KEYS = 64;
const BATCH_BYTES = 500_000;
const PREVIEW_KEYS = 8;
// What CheckProtected reads of a value.
const CHECKED_BYTES = 1024;
/** No response, and the gRPC codes for a timeout and an unavailable member. */
const IN_DOUBT = [undefined, 4, 14];

/** An import does not restore the version and the lease, but the member recognizes a lock by its lease. */
const toJson = ({ key, value, version, lease }) => `{"key":"${btoa(key)}","version":${version},"value":"${btoa(value)}"${lease ? `,"lease":${lease}` : ''}}`;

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

/** Returns { key, value, lease } for each key in order, with its last value. Throws if the text is malformed or has no values. */
export function parseImport(text) {
  const kvs = parse(text);
  // etcdctl omits an empty value, so a list of keys looks like a list of empty values. An export has every value.
  if (kvs.length && kvs.every(({ hasValue }) => !hasValue)) {
    throw new Error('This file has no values, so an import would empty its keys. If you created it with --keys-only, leave that flag out.');
  }
  const byKey = new Map(kvs.map(({ key, value, lease }) => [key, { key, value, lease }]));
  return [...byKey.keys()].sort().map(key => byKey.get(key));
}

function parse(text) {
  try {
    // A number cannot hold a lease ID. etcdctl omits an empty list.
    const { header, kvs = header && [] } = JSON.parse(text.replace(/("lease"\s*:\s*)(-?\d+)/g, '$1"$2"'));
    const decoded = kvs.map(kv => ({ ...decodeKv(kv), hasValue: 'value' in kv }));
    if (decoded.every(({ key }) => key)) return decoded;
  } catch {
    // reported below
  }
  throw new Error('This file is not an export. It must be JSON with a list "kvs" of keys and values in base64.');
}

/** Unlike File.text(), this also reads UTF-16, which PowerShell writes. */
const readText = file => new Promise((resolve, reject) => {
  const reader = Object.assign(new FileReader(), { onload: () => resolve(reader.result), onerror: () => reject(reader.error) });
  reader.readAsText(file);
});

function* batches(kvs) {
  let batch = [], bytes = 0;
  for (const kv of kvs) {
    const size = kv.key.length + kv.value.length;
    if (batch.length === BATCH_KEYS || (batch.length && bytes + size > BATCH_BYTES)) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(kv);
    bytes += size;
  }
  yield batch;
}

/** Throws if the member protects one of the keys. Calls onProgress with the number of checked keys. */
async function checkKeys(kvs, signal, onProgress) {
  let done = 0;
  for (const batch of batches(kvs.map(kv => ({ ...kv, value: kv.value.slice(0, CHECKED_BYTES) })))) {
    if (signal.aborted) throw new Error('You cancelled it.');
    onProgress(done);
    // The key before the batch may be the evidence for its neighbor.
    const sent = [...kvs.slice(Math.max(0, done - 1), done), ...batch];
    const { key, reason } = await call('actd/check-protected', {
      kvs: sent.map(({ key, value, lease }) => ({ key: btoa(key), value: btoa(value.slice(0, CHECKED_BYTES)), lease })),
    });
    if (key) throw new Error(`The file has the key ${showKey(atob(key))}, which is part of ${reason}.`);
    done += batch.length;
  }
}

/** Writes until a batch fails or the signal is aborted, and then throws an error that says what was written. */
async function putKeys(kvs, signal, onProgress) {
  let done = 0;
  const written = () => `Stopped after ${count(done)} of ${plural(kvs.length, 'key')}${done ? `, up to ${showKey(kvs[done - 1].key)}` : ''}.`;
  for (const batch of batches(kvs)) {
    if (signal.aborted) throw new Error(`${written()} The others were not written.`);
    onProgress(done);
    const success = batch.map(({ key, value }) => ({ request_put: { key: btoa(key), value: btoa(value) } }));
    await call('kv/txn', { success }).catch(error => {
      const inDoubt = IN_DOUBT.includes(error.code) ? ` The next ${plural(batch.length, 'key')} may have been written too.` : '';
      throw new Error(`${written()}${inDoubt} ${error.message}`);
    });
    done += batch.length;
  }
}

export function ImportDialog({ onClose }) {
  const [kvs, setKvs] = useState([]);
  const [progress, setProgress] = useState(null);
  const choose = useAction(async ({ target }) => {
    setKvs([]);
    if (!target.files.length) return;
    const parsed = parseImport(await readText(target.files[0]));
    if (!parsed.length) throw new Error('This file has no keys.');
    setKvs(parsed);
  });
  async function run(_, signal) {
    try {
      await checkKeys(kvs, signal, done => setProgress({ verb: 'Checked', done }))
        .catch(error => Promise.reject(new Error(`Nothing was written. ${error.message}`)));
      await putKeys(kvs, signal, done => setProgress({ verb: 'Wrote', done }));
    } finally {
      setProgress(null);
      update({ generation: state.generation + 1 });
    }
  }
  return html`<${Dialog} title="Import keys" action="Import ${plural(kvs.length, 'key')}" danger disabled=${!kvs.length} onConfirm=${run} onClose=${onClose}>
    <p>Choose an export, or the output of <span class="mono">etcdctl get -w json</span>. Keys that exist are overwritten.</p>
    <input type="file" accept=".json" aria-label="File" disabled=${Boolean(progress)} onChange=${choose.run} />
    <${ErrorNotice} error=${choose.error} />
    ${progress && html`<p role="status"><${Bar} value=${progress.done} max=${kvs.length} /> ${progress.verb} ${count(progress.done)} of ${plural(kvs.length, 'key')}</p>`}
    ${kvs.length > 0 && html`<pre class="value">
      ${kvs.slice(0, PREVIEW_KEYS).map(({ key }) => showKey(key)).join('\n')}${kvs.length > PREVIEW_KEYS && '\n…'}
    </pre>`}
  <//>`;
}
