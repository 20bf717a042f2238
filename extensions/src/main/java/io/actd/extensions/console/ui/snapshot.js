// Downloads a snapshot (spec MT-13). The browser collects the stream in a Blob, outside the page's heap, and gets a file
// to save only after the last byte.
import { html } from './lib/preact.js';
import { hasRight, state, stream } from './api.js';
import { fromBase64 } from './bytes.js';
import { Bar, ErrorNotice } from './components.js';
import { localTime, size } from './format.js';

const CHECKSUM_BYTES = 32;

/** { aborter, received, total } while it runs, then { name, total } or { error }. It continues on the other pages. */
let download = {};

function show(next) {
  download = next;
  state.onChange();
}

/** Yields the file with its checksum, and throws unless it has the announced length. The status poll redraws the progress. */
async function* chunks(progress) {
  for await (const { blob, remaining_bytes = 0 } of stream('maintenance/snapshot', {}, progress.aborter.signal)) {
    const text = fromBase64(blob);
    const bytes = new Uint8Array(text.length);
    for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
    progress.total ??= bytes.length + Number(remaining_bytes) + CHECKSUM_BYTES;
    progress.received += bytes.length;
    yield bytes;
  }
  if (progress.received !== progress.total) throw new Error('The snapshot is incomplete.');
}

async function toBlob(iterator) {
  // Response.blob() may replace the error of its stream with one that says nothing.
  let cause = new Error('The browser cannot store the snapshot. Use actdctl snapshot save.');
  const pull = controller => iterator.next().then(
    ({ done, value }) => (done ? controller.close() : controller.enqueue(value)),
    error => controller.error((cause = error)));
  const response = new Response(new ReadableStream({ pull }), { headers: { 'Content-Type': 'application/octet-stream' } });
  return response.blob().catch(() => Promise.reject(cause));
}

async function start() {
  const aborter = new AbortController();
  const progress = { aborter, received: 0 };
  const name = `actd-${localTime(Date.now()).replaceAll(':', '')}.db`;
  addEventListener('beforeunload', event => event.preventDefault(), { signal: aborter.signal });
  show(progress);
  try {
    const blob = await toBlob(chunks(progress));
    aborter.signal.throwIfAborted();
    if (blob.size !== progress.total) throw new Error('The snapshot is incomplete.');
    const href = URL.createObjectURL(blob);
    Object.assign(document.createElement('a'), { href, download: name }).click();
    URL.revokeObjectURL(href);
    show({ name, total: blob.size });
  } catch (error) {
    show(aborter.signal.aborted ? {} : { error: new Error(`No file was saved. ${error.message}`) });
  } finally {
    aborter.abort();
  }
}

export function SnapshotDownload() {
  const { aborter, received, total, name, error } = download;
  return html`
    <div class="actions">${aborter ? html`
      <${Bar} value=${received} max=${total} />
      <span role="status">${total ? `${size(received)} of ${size(total)}` : 'Preparing…'}</span>
      <button onClick=${() => aborter.abort()}>Cancel</button>` : html`<button disabled=${!hasRight('backup')} onClick=${start}>Download</button>`}
    </div>
    <${ErrorNotice} error=${error} />
    ${name && html`<p class="notice good" role="status">Received all ${size(total)} of <span class="mono">${name}</span>.</p>`}`;
}
