// Lists the keys of a folder. Values may be large, so each is read only once its row is on the screen, and only a preview is kept.
import { html, useEffect, useRef, useState } from './lib/preact.js';
import { read } from './api.js';
import { asText, intersect, keyRange } from './bytes.js';
import { Badge, KeyLink, LIVE, Paged, Table } from './components.js';
import { count, size } from './format.js';
import { identify } from './kubernetes.js';
import { CHECKS } from './services.js';
import { describe } from './values.js';

const PAGE_SIZE = 50;
const PREVIEW_LENGTH = 200;

/** Values are read one at a time. Never rejects. */
let lastRead = Promise.resolve();

/** The ranges may overlap. */
async function readPage(ranges, from = '\0') {
  const remaining = ranges.map(range => intersect(range, { key: from, end: '\0' })).filter(Boolean);
  const pages = await Promise.all(remaining.map(range => read(range, { keys_only: true, limit: PAGE_SIZE + 1 })));
  const byKey = new Map(pages.flatMap(page => page.kvs).map(kv => [kv.key, kv]));
  const keys = [...byKey.keys()].sort();
  return { items: keys.slice(0, PAGE_SIZE).map(key => byKey.get(key)), next: keys[PAGE_SIZE] };
}

/** Returns { label, name } or { text }. Kubernetes objects and the definitions of checks may hold secrets. */
async function preview({ key, value }) {
  const { format, kubernetes } = describe(value);
  if (kubernetes) return identify(value).then(({ kind = format, name }) => ({ label: kind, name }));
  if (key.startsWith(CHECKS)) return { label: 'Health check' };
  return format === 'JSON' || format === 'Text' ? { text: asText(value).slice(0, PREVIEW_LENGTH) } : { label: format };
}

async function summarize(key) {
  try {
    const [kv] = (await read(keyRange(key))).kvs;
    return kv ? { ...(await preview(kv)), size: size(kv.value.length) } : { label: 'Deleted' };
  } catch (error) {
    return { label: error.message, tone: 'bad' };
  }
}

export const KeyList = ({ ranges, folder }) => html`<div class="key-list">
  <${Paged} load=${from => readPage(ranges, from)} refresh=${LIVE}>${kvs => html`
    <${Table} columns=${['Key', 'Value', '#Size', '#Version', '#Mod revision']}>${kvs.map(kv => html`<${Row} key=${kv.key} kv=${kv} folder=${folder} />`)}<//>`}
  <//>
</div>`;

function Row({ kv, folder }) {
  const row = useRef();
  const [visible, setVisible] = useState(false);
  const [summary, setSummary] = useState({});
  useEffect(() => {
    const observer = new IntersectionObserver(entries => setVisible(entries.at(-1).isIntersecting));
    observer.observe(row.current);
    return () => observer.disconnect();
  }, []);
  const wanted = visible && summary.revision !== kv.mod_revision;
  // The revision is no input, or a key that changes often would keep losing its place in the queue.
  useEffect(() => {
    if (!wanted) return;
    let cancelled = false;
    lastRead = lastRead.then(async () => cancelled || setSummary({ ...(await summarize(kv.key)), revision: kv.mod_revision }));
    return () => (cancelled = true);
  }, [wanted, summary]);
  return html`<tr ref=${row}>
    <td><${KeyLink} name=${kv.key} folder=${folder} /></td>
    <td>${summary.label ? html`<div class="preview muted" title=${summary.name || summary.label}><${Badge} tone=${summary.tone}>${summary.label}<//> ${summary.name}</div>`
      : html`<div class="preview mono muted">${summary.text}</div>`}</td>
    <td class="number">${summary.size ?? '…'}</td>
    <td class="number">${count(kv.version)}</td>
    <td class="number">${count(kv.mod_revision)}</td>
  </tr>`;
}
