// What changed, and when? A timeline of a key or a prefix, with undo.
import { html, useMemo, useState } from './lib/preact.js';
import { call, decodeKv, readablePrefixes, state } from './api.js';
import { folderOf, fromBase64, keyRange, parseKey, prefixOf, prefixRange, rangeFields, showKey } from './bytes.js';
import { Badge, Card, Empty, KeyLink, Loaded, PageHeader, Paged, PermittedPrefixes, go, link, useQuery } from './components.js';
import { WrittenEvents, entityOf } from './entity.js';
import { count, localTime, plural, time } from './format.js';
import { UndoDialog, UndoReport, changedKeys } from './undo.js';
import { Diff } from './values.js';

const PAGE_SIZE = 30;
const KEYS_PAGE_SIZE = 10;
const SUGGESTIONS = 6;
const MIN_OCCURRENCES = 3;
const MAX_FOLDER_DEPTH = 10;
/** The limit of Changes for an excluded prefix. */
const MAX_PREFIX_BYTES = 1024;
const TONES = { Created: 'good', Updated: 'accent', Deleted: 'bad' };

const keyScope = key => ({ name: showKey(key), range: keyRange(key) });
const prefixScope = prefix => ({ name: prefix ? `${showKey(prefix)}*` : 'all keys', range: prefixRange(prefix) });

/** `from` and `to` are minutes in ISO 8601, and both are included. `exclude` has the prefixes to leave out. */
export function History({ parameters }) {
  const { key, prefix = readablePrefixes()[0] ?? '', from, to, deletes, exclude } = parameters;
  const [searches, setSearches] = useState(0);
  // Not location.hash, which changes before the parameters do.
  const view = JSON.stringify([parameters, searches]);
  const scope = key ? keyScope(key) : prefixScope(prefix);
  function submit(event) {
    event.preventDefault();
    const { path, exact, onlyDeletes, omit, ...times } = Object.fromEntries(new FormData(event.currentTarget));
    const utc = local => (local ? new Date(local).toISOString().slice(0, 16) + 'Z' : undefined);
    const before = location.hash;
    go('history', {
      [exact && path ? 'key' : 'prefix']: parseKey(path), from: utc(times.from), to: utc(times.to),
      deletes: onlyDeletes && '1', exclude: [...new Set([...exclude, parseKey(omit)])].filter(Boolean),
    });
    event.currentTarget.elements.omit.value = '';
    if (location.hash === before) setSearches(searches + 1);
  }
  const local = utc => localTime(Date.parse(utc)).slice(0, 16);
  // Memoized, because each rendering would reset what the user has typed.
  const form = useMemo(() => html`<form class="filter" onSubmit=${submit}>
    <label class="grow">Prefix<input class="mono" type="search" name="path" value=${showKey(key ?? prefix)} placeholder="All keys" /></label>
    <label class="inline"><input type="checkbox" name="exact" checked=${Boolean(key)} />only this key</label>
    <label class="grow">Leave out<input class="mono" name="omit" placeholder="A prefix" /></label>
    <label>From<input type="datetime-local" name="from" value=${local(from)} /></label>
    <label>To<input type="datetime-local" name="to" value=${local(to)} /></label>
    <label class="inline">
      <input type="checkbox" name="onlyDeletes" checked=${Boolean(deletes)} onChange=${event => event.target.form.requestSubmit()} />only deletes
    </label>
    <button class="primary">Show</button>
  </form>`, [view]);
  const excluding = prefixes => link('history', { ...parameters, exclude: prefixes });
  return html`
    <${PageHeader} title="History" />
    <${PermittedPrefixes} page="history" />
    ${form}
    ${exclude.length > 0 && html`<p id="excluded" class="chips muted">Left out: ${exclude.map(each => html`
      <a class="badge mono accent" title="Show these keys again" href=${excluding(exclude.filter(other => other !== each))}>${prefixScope(each).name} ×</a>`)}</p>`}
    <${Timeline} key=${view} scope=${scope} from=${Date.parse(from) - 1} to=${Date.parse(to) + 59_999}
      filter=${{ deletes_only: Boolean(deletes), exclude_prefixes: exclude.map(each => btoa(each)) }} without=${each => excluding([...exclude, each])} />`;
}

/**
 * Returns [prefix, count] for the folders and keys below `parent` that occur most often among some keys. A folder is omitted if
 * a longer prefix has all its occurrences, and a rare prefix if its folder is listed.
 */
export function busiestPrefixes(keys, parent) {
  const counts = new Map();
  for (const key of keys.map(key => key.slice(0, MAX_PREFIX_BYTES))) {
    const folders = [...key.matchAll(/\//g)].slice(0, MAX_FOLDER_DEPTH).map(({ index }) => key.slice(0, index + 1));
    for (const prefix of new Set([...folders, key])) if (prefix.length > parent.length && prefix !== '/') counts.set(prefix, (counts.get(prefix) ?? 0) + 1);
  }
  const repeated = [...counts].filter(([, number]) => number >= MIN_OCCURRENCES);
  const isBelow = (prefix, folder) => prefix !== folder && prefix.startsWith(folder);
  const longest = repeated.filter(([prefix, number]) => !repeated.some(([other, same]) => same === number && isBelow(other, prefix)));
  return longest
    .filter(([prefix, number]) => number > MIN_OCCURRENCES || !longest.some(([other]) => isBelow(prefix, other)))
    .sort((a, b) => b[1] - a[1])
    .slice(0, SUGGESTIONS);
}

/** Links that each leave out one of the prefixes that fill this page. */
function Suggestions({ changes, scope, without }) {
  const busiest = useMemo(() => {
    const keys = changes.map(({ event, summary = {} }) => (changedKeys(summary) > 1 ? folderOf(fromBase64(summary.prefix)) : fromBase64(event.kv.key)));
    return scope.range.end ? busiestPrefixes(keys, prefixOf(scope.range)) : [];
  }, [changes]);
  return busiest.length > 0 && html`<p id="busiest-prefixes" class="chips muted">Click to leave out: ${busiest.map(([prefix, number]) => html`
    <a class="badge" href=${without(prefix)}><span class="mono">${prefixScope(prefix).name}</span> ${number} of ${changes.length}</a>`)}</p>`;
}

/** Names the way to changes that the cluster no longer has. */
function Compacted({ revision }) {
  return html`<div id="compacted" class="card finding accent">
    <b>${revision ? `The history before revision ${count(revision)} is compacted.` : 'The history of this period is compacted.'}</b>
    <span class="muted">If you run a continuous backup, it has the older changes. The commands history, changes, diff and undo of actdctl read it:</span>
    <code class="mono">actdctl changes PREFIX --backup DIRECTORY --from 1d</code>
  </div>`;
}

/**
 * Returns the revision at a time, which may be NaN or in the future: 0, which a request takes as no bound.
 * Of several candidates it returns the last for the end of a period, and else the first, so that the period lacks no change.
 */
async function revisionAt(unixMillis, isEnd) {
  if (!(unixMillis < Date.now())) return 0;
  const answer = await call('actd/revision-at', { unix_millis: unixMillis, serializable: true, allow_inexact: true });
  return isEnd && answer.precision_millis ? answer.latest_revision ?? 0 : answer.revision;
}

/** `filter` has fields of a Changes request. without(prefix) is the link that also leaves out that prefix. */
function Timeline({ scope, from, to, filter, without }) {
  const [undo, setUndo] = useState(null);
  const bounds = useQuery(async () => ({
    after_revision: from > Date.now() ? state.status.header.revision : await revisionAt(from).catch(error => {
      if (/compacted|before the cluster/.test(error.message)) return 0;
      throw error;
    }),
    to_revision: await revisionAt(to, true),
  }), []);
  const isFiltered = filter.deletes_only || filter.exclude_prefixes.length > 0;
  const request = { ...rangeFields(scope.range), ...bounds.data, ...filter, newest_first: true, by_revision: true, limit: PAGE_SIZE, serializable: true };
  // The list never changes in place, where another entry's button would move under the pointer. After an undo it is removed and loaded anew.
  return html`
    ${!undo && html`<${UndoReport} onContinue=${setUndo} />`}
    ${/compacted/.test(bounds.error?.message) ? html`<${Compacted} />` : html`<${Loaded} key=${state.generation} query=${bounds}>${() => html`<${Paged} path="actd/changes" field="changes" request=${request}>${(changes, { compact_revision, next }) => html`
      <${Suggestions} changes=${changes} scope=${scope} without=${without} />
      ${changes.length
        ? html`<ol class="timeline">${changes.map(change => html`
          <${Revision} key="${change.event.kv.mod_revision} ${change.event.kv.key}" change=${change} scope=${scope} filter=${filter} onUndo=${setUndo} />`)}</ol>`
        : html`<${Card}><${Empty} title="No changes">${isFiltered ? 'No change in this period passes the filters.' : 'Nothing was put or deleted here in this period.'}<//><//>`}
      ${compact_revision > 0 && !next && !(Number(bounds.data.after_revision) >= compact_revision) && html`<${Compacted} revision=${compact_revision} />`}`}
    <//>`}<//>`}
    ${undo && html`<${UndoDialog} key="undo" undo=${undo} isFiltered=${isFiltered} onClose=${() => setUndo(null)} />`}`;
}

/** Returns { kv, entity } if a change adds events to a Pekko journal. They are the first key that their transaction puts. */
function journalWriteOf(event) {
  if (event.type === 'DELETE' || event.prev_kv) return null;
  const kv = decodeKv(event.kv);
  const entity = entityOf(kv);
  return entity?.to ? { kv, entity } : null;
}

/** It has no button for an undo, which would be refused. */
function JournalWrite({ kv, entity, when, otherKeys, children }) {
  return html`
    <header>
      ${when}
      <${Badge} tone="good">Event ${count(entity.to)}<//>
      <span class="grow"><a class="mono" href=${link('pekko', entity)}>${showKey(entity.id)}</a> ${when && html`
        <span class="muted">revision ${count(kv.mod_revision)}${otherKeys > 0 && `, with ${plural(otherKeys, 'other key')}`}</span>`}</span>
      ${children}
    </header>
    <${WrittenEvents} kv=${kv} />`;
}

/** One entry of the timeline. The changes of a revision that has several are loaded only on request. */
function Revision({ change: { event, unix_millis, precision_millis, summary = {} }, scope, filter, onUndo }) {
  const [open, setOpen] = useState(false);
  const revision = event.kv.mod_revision;
  const before = String(BigInt(revision) - 1n);
  const undoButton = (label, target) => html`<button onClick=${() => onUndo({ ...target, revision: before, unixMillis: precision_millis ? undefined : unix_millis })}>${label}</button>`;
  const undoAll = scope.range.end && undoButton('Undo all since', scope);
  const period = () => `Between ${time(unix_millis - precision_millis)} and ${time(unix_millis)}`;
  const when = html`<time>${precision_millis ? period() : unix_millis ? time(unix_millis) : 'Time unknown'}</time>`;
  if (changedKeys(summary) <= 1) return html`<li class="card"><${Change} event=${event} when=${when} undoButton=${undoButton}>${undoAll}<//></li>`;

  const folder = folderOf(fromBase64(summary.prefix));
  const narrower = scope.range.end && folder.length > prefixOf(scope.range).length ? prefixScope(folder) : null;
  const request = { ...rangeFields((narrower ?? scope).range), ...filter, after_revision: before, to_revision: revision, limit: KEYS_PAGE_SIZE, serializable: true };
  const write = journalWriteOf(event);
  const toggle = html`<button aria-expanded=${String(open)} onClick=${() => setOpen(!open)}>${open ? 'Hide keys' : 'Show keys'}</button>`;
  return html`<li class="card">
    ${write ? html`<${JournalWrite} ...${write} when=${when} otherKeys=${changedKeys(summary) - 1}>${toggle}<//>` : html`<header>
      ${when}
      ${Object.entries(TONES).map(([verb, tone]) => {
        const keys = summary[verb.toLowerCase()];
        return keys && html`<${Badge} tone=${tone}>${verb} ${plural(keys, 'key')}<//>`;
      })}
      <span class="grow"><span class="mono">${showKey(folder)}</span> <span class="muted nowrap">revision ${count(revision)}</span></span>
      ${toggle}
      ${narrower && undoButton('Undo folder', narrower)}
      ${undoAll}
    </header>`}
    ${open && html`<${Paged} path="actd/changes" field="changes" request=${request}>${changes => changes.map(change => html`
      <div class="card change" key=${change.event.kv.key}><${Change} event=${change.event} undoButton=${undoButton} /></div>`)}<//>`}
  </li>`;
}

function Change({ event, when, undoButton, children }) {
  const write = journalWriteOf(event);
  if (write) return html`<${JournalWrite} ...${write} when=${when} />`;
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
