// Lists the keys of a folder or a search. Values may be large, so each is read only once its row is on the screen, and only a preview is kept.
import { html, useEffect, useRef, useState } from './lib/preact.js';
import { read, readPage, state } from './api.js';
import { asText, keyRange } from './bytes.js';
import { Badge, KeyLink, LIVE, Paged, Table } from './components.js';
import { count, size } from './format.js';
import { identify } from './kubernetes.js';
import { CHECKS } from './services.js';
import { describe } from './values.js';

const PAGE_SIZE = 50;
const PREVIEW_LENGTH = 200;
const MATCH_CONTEXT_LENGTH = 60;

/** Values are read one at a time. Never rejects. */
let lastRead = Promise.resolve();

/** Returns [before, match, after] within the line of the first match, or null. Ignores case, as Search does. */
export function findMatch(text, search) {
  const found = text && search && new RegExp(search.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'iu').exec(text);
  if (!found) return null;
  const start = found.index, end = start + found[0].length;
  const before = text.slice(Math.max(0, start - MATCH_CONTEXT_LENGTH), start).split('\n').at(-1);
  const [after] = text.slice(end, end + MATCH_CONTEXT_LENGTH).split('\n');
  const ellipsis = context => (context.length === MATCH_CONTEXT_LENGTH ? '…' : '');
  return [ellipsis(before) + before.trimStart(), text.slice(start, end), after + ellipsis(after)];
}

/** Returns { label, name, match } or { text, match }. Kubernetes objects and the definitions of checks may hold secrets. */
async function preview({ key, value, mod_revision }, search) {
  const { format, kubernetes } = describe(value);
  if (kubernetes) return identify(value, mod_revision).then(({ kind = format, name, yaml }) => ({ label: kind, name, match: findMatch(yaml, search) }));
  if (key.startsWith(CHECKS)) return { label: 'Health check' };
  const text = asText(value);
  return text === null ? { label: format } : { text: text.slice(0, PREVIEW_LENGTH), match: findMatch(text, search) };
}

async function summarize(key, search) {
  try {
    const [kv] = (await read(keyRange(key))).kvs;
    return kv ? { ...(await preview(kv, search)), size: size(kv.value.length) } : { label: 'Deleted' };
  } catch (error) {
    return { label: error.message, tone: 'bad' };
  }
}

export const KeyList = ({ ranges, folder }) => html`<div class="key-list">
  <${Paged} load=${from => readPage(ranges, from, PAGE_SIZE)} refresh=${LIVE}>${kvs => html`
    <${Table} columns=${['Key', 'Value', '#Size', '#Version', '#Mod revision']}>${kvs.map(kv => html`<${Row} key=${kv.key} kv=${kv} folder=${folder} />`)}<//>`}
  <//>
</div>`;

/** Returns a ref for the row, and the result of summarize(), which is empty until that row has been on the screen. */
function useSummary(key, revision, search) {
  const row = useRef();
  const [visible, setVisible] = useState(false);
  const [summary, setSummary] = useState({});
  useEffect(() => {
    const observer = new IntersectionObserver(entries => setVisible(entries.at(-1).isIntersecting));
    observer.observe(row.current);
    return () => observer.disconnect();
  }, []);
  const wanted = visible && summary.revision !== revision;
  // The revision is no input, or a key that changes often would keep losing its place in the queue.
  useEffect(() => {
    if (!wanted) return;
    let cancelled = false;
    lastRead = lastRead.then(async () => cancelled || setSummary({ ...(await summarize(key, search)), revision }));
    return () => (cancelled = true);
  }, [wanted, summary]);
  return [row, summary];
}

const Preview = ({ label, tone, name, text, match }) => html`
  ${label ? html`<div class="preview muted" title=${name || label}><${Badge} tone=${tone}>${label}<//> ${name}</div>`
    : !match && html`<div class="preview mono muted">${text}</div>`}
  ${match && html`<div class="match mono">${match[0]}<mark>${match[1]}</mark>${match[2]}</div>`}`;

/** `search` is the byte string to show in the value, if any. The value is read once for each search. */
export function SearchRow({ name, search = '' }) {
  const [row, summary] = useSummary(name, state.generation, asText(search));
  return html`<tr ref=${row}><td><${KeyLink} name=${name} /><${Preview} ...${summary} /></td></tr>`;
}

function Row({ kv, folder }) {
  const [row, summary] = useSummary(kv.key, kv.mod_revision);
  return html`<tr ref=${row}>
    <td><${KeyLink} name=${kv.key} folder=${folder} /></td>
    <td><${Preview} ...${summary} /></td>
    <td class="number">${summary.size ?? '…'}</td>
    <td class="number">${count(kv.version)}</td>
    <td class="number">${count(kv.mod_revision)}</td>
  </tr>`;
}
