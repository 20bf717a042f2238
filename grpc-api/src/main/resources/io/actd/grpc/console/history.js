// What changed, and when? A timeline of a key or a prefix, with undo.
import { html, useMemo, useState } from './lib/preact.js';
import { call, decodeKv, readablePrefixes, state, write } from './api.js';
import { keyRange, parseKey, prefixRange, rangeFields, showKey } from './bytes.js';
import { Badge, Card, Dialog, Empty, KeyLink, Loaded, PageHeader, Paged, PermittedPrefixes, go, useQuery } from './components.js';
import { count, localTime, plural, time } from './format.js';
import { Diff } from './values.js';

const PAGE_SIZE = 30;
const PREVIEW_KEYS = 20;

/** `from` and `to` are minutes in ISO 8601, and both are included. */
export function History({ parameters: { key, prefix = readablePrefixes()[0] ?? '', from, to } }) {
  const [searches, setSearches] = useState(0);
  const scope = key ? { name: showKey(key), range: keyRange(key) } : { name: prefix ? `${showKey(prefix)}*` : 'all keys', range: prefixRange(prefix) };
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
  const request = { ...rangeFields(scope.range), ...bounds.data, newest_first: true, limit: PAGE_SIZE, serializable: true };
  return html`
    <${Loaded} query=${bounds}>${() => html`<${Paged} path="actd/changes" field="changes" request=${request}>${(changes, { compact_revision, next }) => html`
      ${changes.length
        ? html`<ol class="timeline">${changes.map(change => html`<${Change} change=${change} scope=${scope} onUndo=${setUndo} />`)}</ol>`
        : html`<${Card}><${Empty} title="No changes">Nothing was put or deleted here in this period.<//><//>`}
      ${compact_revision > 0 && !next && html`<p class="pager muted">The history before revision ${count(compact_revision)} is compacted.</p>`}`}
    <//>`}<//>
    ${undo && html`<${UndoDialog} ...${undo} onClose=${() => setUndo(null)} />`}`;
}

function Change({ change: { event, unix_millis }, scope, onUndo }) {
  const [kv, previous] = [event.kv, event.prev_kv].map(decodeKv);
  const [tone, verb] = event.type === 'DELETE' ? ['bad', 'Deleted'] : kv.version === '1' ? ['good', 'Created'] : ['accent', 'Updated'];
  const revision = String(BigInt(kv.mod_revision) - 1n);
  return html`<li class="card">
    <header>
      <time>${unix_millis ? time(unix_millis) : 'Time unknown'}</time>
      <${Badge} tone=${tone}>${verb}<//>
      <span class="grow"><${KeyLink} name=${kv.key} /> <span class="muted nowrap">revision ${count(kv.mod_revision)}</span></span>
      <button onClick=${() => onUndo({ name: showKey(kv.key), range: keyRange(kv.key), revision })}>Undo key</button>
      ${scope.range.end && html`<button onClick=${() => onUndo({ ...scope, revision })}>Undo all since</button>`}
    </header>
    ${!previous && verb !== 'Created' && html`<pre class="diff"><div class="gap">The previous value is compacted.</div></pre>`}
    <${Diff} before=${previous?.value} after=${kv.value} />
  </li>`;
}

function UndoDialog({ name, range, revision, onClose }) {
  const request = { ...rangeFields(range), to_revision: revision };
  // The preview is never refreshed: the undo must fail if the keys are no longer as the user saw them.
  const dryRun = useMemo(() => call('actd/undo', { ...request, dry_run: true, limit: PREVIEW_KEYS }), []);
  const preview = useQuery(() => dryRun, []);
  const { header, created = 0, updated = 0, deleted = 0, skipped, events = [] } = preview.data ?? {};
  const total = Number(created) + Number(updated) + Number(deleted);
  return html`<${Dialog} title="Restore ${name} to revision ${count(revision)}?" action="Change ${plural(total, 'key')}" danger disabled=${!total}
      onConfirm=${() => write('actd/undo', { ...request, unchanged_since: header.revision })} onClose=${onClose}>
    <${Loaded} query=${{ ...preview, retry: null }}>${() => html`
      <p>${total ? `${count(created)} to create, ${count(updated)} to update, ${count(deleted)} to delete, in one atomic write.` : 'There is nothing to change.'}</p>
      ${skipped && html`<p class="notice warn">${plural(skipped, 'key')} cannot be restored, because the lease is gone.</p>`}
      ${events.map(event => {
        const [kv, current] = [event.kv, event.prev_kv].map(decodeKv);
        const [tone, verb] = event.type === 'DELETE' ? ['bad', 'Delete'] : current ? ['accent', 'Update'] : ['good', 'Create'];
        return html`<div class="card">
          <header><${Badge} tone=${tone}>${verb}<//><span class="mono grow">${showKey(kv.key)}</span></header>
          <${Diff} before=${current?.value} after=${kv.value} />
        </div>`;
      })}
      ${total > events.length && html`<p class="muted">And ${plural(total - events.length, 'more key')}.</p>`}`}<//>
  <//>`;
}
