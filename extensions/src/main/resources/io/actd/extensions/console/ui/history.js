// What changed, and when? A timeline of a key or a prefix, with undo.
import { html, useMemo, useState } from './lib/preact.js';
import { call, decodeKv, readablePrefixes, state } from './api.js';
import { fromBase64, keyRange, parseKey, prefixOf, prefixRange, rangeFields, showKey } from './bytes.js';
import { Badge, Card, Empty, KeyLink, Loaded, PageHeader, Paged, PermittedPrefixes, go, useQuery } from './components.js';
import { count, localTime, plural, time } from './format.js';
import { UndoDialog, UndoReport, changedKeys } from './undo.js';
import { Diff } from './values.js';

const PAGE_SIZE = 30;
const KEYS_PAGE_SIZE = 10;
const TONES = { Created: 'good', Updated: 'accent', Deleted: 'bad' };

const keyScope = key => ({ name: showKey(key), range: keyRange(key) });
const prefixScope = prefix => ({ name: prefix ? `${showKey(prefix)}*` : 'all keys', range: prefixRange(prefix) });

/** `from` and `to` are minutes in ISO 8601, and both are included. */
export function History({ parameters: { key, prefix = readablePrefixes()[0] ?? '', from, to } }) {
  const [searches, setSearches] = useState(0);
  const scope = key ? keyScope(key) : prefixScope(prefix);
  function submit(event) {
    event.preventDefault();
    const { path, exact, ...times } = Object.fromEntries(new FormData(event.target));
    const utc = local => (local ? new Date(local).toISOString().slice(0, 16) + 'Z' : undefined);
    go('history', { [exact && path ? 'key' : 'prefix']: parseKey(path), from: utc(times.from), to: utc(times.to) });
    setSearches(searches + 1);
  }
  const local = utc => localTime(Date.parse(utc)).slice(0, 16);
  // Memoized, because each rendering would reset what the user has typed.
  const filter = useMemo(() => html`<form class="filter" onSubmit=${submit}>
    <label class="grow">Prefix<input class="mono" type="search" name="path" value=${showKey(key ?? prefix)} placeholder="All keys" /></label>
    <label class="inline"><input type="checkbox" name="exact" checked=${Boolean(key)} />only this key</label>
    <label>From<input type="datetime-local" name="from" value=${local(from)} /></label>
    <label>To<input type="datetime-local" name="to" value=${local(to)} /></label>
    <button class="primary">Show</button>
  </form>`, [location.hash, searches]);
  return html`
    <${PageHeader} title="History" />
    <${PermittedPrefixes} page="history" />
    ${filter}
    <${Timeline} key="${location.hash} ${searches}" scope=${scope} from=${Date.parse(from) - 1} to=${Date.parse(to) + 59_999} />`;
}

/** Returns the revision at a time, which may be NaN or in the future: 0, which a request takes as no bound. */
async function revisionAt(unixMillis) {
  if (!(unixMillis < Date.now())) return 0;
  return (await call('actd/revision-at', { unix_millis: unixMillis, serializable: true })).revision;
}

function Timeline({ scope, from, to }) {
  const [undo, setUndo] = useState(null);
  const bounds = useQuery(async () => ({
    after_revision: from > Date.now() ? state.status.header.revision : await revisionAt(from).catch(error => {
      if (/compacted|before the cluster/.test(error.message)) return 0;
      throw error;
    }),
    to_revision: await revisionAt(to),
  }), []);
  const request = { ...rangeFields(scope.range), ...bounds.data, newest_first: true, by_revision: true, limit: PAGE_SIZE, serializable: true };
  // The list never changes in place, where another entry's button would move under the pointer. After an undo it is removed and loaded anew.
  return html`
    ${!undo && html`<${UndoReport} onContinue=${setUndo} />`}
    <${Loaded} key=${state.generation} query=${bounds}>${() => html`<${Paged} path="actd/changes" field="changes" request=${request}>${(changes, { compact_revision, next }) => html`
      ${changes.length
        ? html`<ol class="timeline">${changes.map(change => html`
          <${Revision} key="${change.event.kv.mod_revision} ${change.event.kv.key}" change=${change} scope=${scope} onUndo=${setUndo} />`)}</ol>`
        : html`<${Card}><${Empty} title="No changes">Nothing was put or deleted here in this period.<//><//>`}
      ${compact_revision > 0 && !next && html`<p class="pager muted">The history before revision ${count(compact_revision)} is compacted.</p>`}`}
    <//>`}<//>
    ${undo && html`<${UndoDialog} key="undo" undo=${undo} onClose=${() => setUndo(null)} />`}`;
}

/** One entry of the timeline. The changes of a revision that has several are loaded only on request. */
function Revision({ change: { event, unix_millis, summary = {} }, scope, onUndo }) {
  const [open, setOpen] = useState(false);
  const revision = event.kv.mod_revision;
  const before = String(BigInt(revision) - 1n);
  const undoButton = (label, target) => html`<button onClick=${() => onUndo({ ...target, revision: before, unixMillis: unix_millis })}>${label}</button>`;
  const undoAll = scope.range.end && undoButton('Undo all since', scope);
  const when = html`<time>${unix_millis ? time(unix_millis) : 'Time unknown'}</time>`;
  if (changedKeys(summary) <= 1) return html`<li class="card"><${Change} event=${event} when=${when} undoButton=${undoButton}>${undoAll}<//></li>`;

  const prefix = fromBase64(summary.prefix);
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const narrower = scope.range.end && folder.length > prefixOf(scope.range).length ? prefixScope(folder) : null;
  const request = { ...rangeFields((narrower ?? scope).range), after_revision: before, to_revision: revision, limit: KEYS_PAGE_SIZE, serializable: true };
  return html`<li class="card">
    <header>
      ${when}
      ${Object.entries(TONES).map(([verb, tone]) => {
        const keys = summary[verb.toLowerCase()];
        return keys && html`<${Badge} tone=${tone}>${verb} ${plural(keys, 'key')}<//>`;
      })}
      <span class="grow"><span class="mono">${showKey(folder)}</span> <span class="muted nowrap">revision ${count(revision)}</span></span>
      <button aria-expanded=${String(open)} onClick=${() => setOpen(!open)}>${open ? 'Hide keys' : 'Show keys'}</button>
      ${narrower && undoButton('Undo folder', narrower)}
      ${undoAll}
    </header>
    ${open && html`<${Paged} path="actd/changes" field="changes" request=${request}>${changes => changes.map(change => html`
      <div class="card change" key=${change.event.kv.key}><${Change} event=${change.event} undoButton=${undoButton} /></div>`)}<//>`}
  </li>`;
}

function Change({ event, when, undoButton, children }) {
  const [kv, previous] = [event.kv, event.prev_kv].map(decodeKv);
  const verb = event.type === 'DELETE' ? 'Deleted' : kv.version === '1' ? 'Created' : 'Updated';
  return html`
    <header>
      ${when}
      <${Badge} tone=${TONES[verb]}>${verb}<//>
      <span class="grow"><${KeyLink} name=${kv.key} /> ${when && html`<span class="muted nowrap">revision ${count(kv.mod_revision)}</span>`}</span>
      ${undoButton('Undo key', keyScope(kv.key))}
      ${children}
    </header>
    ${!previous && verb !== 'Created' && html`<pre class="diff"><div class="gap">The previous value is compacted.</div></pre>`}
    <${Diff} before=${previous?.value} after=${kv.value} />`;
}
