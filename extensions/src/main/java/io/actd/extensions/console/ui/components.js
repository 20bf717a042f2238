// Links, queries and the elements that several pages use. Text reaches the page only as text nodes and attribute values.
import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from './lib/preact.js';
import { isDenied, nextPage, readablePrefixes, state, update } from './api.js';
import { parseKey, showKey } from './bytes.js';

/** The link to a page. A parameter is a byte string, or an array of them; undefined ones are left out. */
export function link(page, parameters = {}) {
  const query = Object.entries(parameters)
    .flatMap(([name, values = []]) => [values].flat().map(value => [name, value]))
    .map(([name, value]) => `${name}=${encodeURIComponent(showKey(value)).replaceAll('%2F', '/').replaceAll('%3A', ':')}`);
  return `#/${page}${query.length ? '?' : ''}${query.join('&')}`;
}

/** Shows a page. If it is shown already, as for a repeated search, its queries run again. */
export function go(page, parameters) {
  const before = location.hash;
  location.hash = link(page, parameters);
  if (location.hash === before) update({ generation: state.generation + 1 });
}

/** A function for each form that has unsaved changes, which stops guarding them. */
const unsaved = new Set();

/** Asks the user if that would lose changes. */
export function mayLeave() {
  if (unsaved.size && !confirm('Discard your unsaved changes?')) return false;
  unsaved.forEach(release => release());
  return true;
}

/** While `changed` is true, leaving the page needs a confirmation. Returns a function that ends this at once. */
export function useLeaveGuard(changed) {
  const release = useRef(() => {});
  useLayoutEffect(() => {
    if (!changed) return;
    const warn = event => event.preventDefault();
    function stop() {
      unsaved.delete(stop);
      removeEventListener('beforeunload', warn);
    }
    unsaved.add(stop);
    addEventListener('beforeunload', warn);
    return (release.current = stop);
  }, [changed]);
  return () => release.current();
}

/** The inverse of link(). The parameter `exclude` is an array. */
export function currentRoute() {
  const [, page, query] = location.hash.match(/^#?\/?([^?]*)\??(.*)$/);
  const fields = new URLSearchParams(query);
  const parameters = Object.fromEntries([...fields].map(([name, value]) => [name, parseKey(value)]));
  return { page, parameters: { ...parameters, exclude: fields.getAll('exclude').map(parseKey) } };
}

/** Refresh policies of useQuery(): after each change to the store, or every two seconds. */
export const LIVE = { millis: 500, onlyAfterChange: true };
export const PERIODIC = { millis: 2000 };

/**
 * Runs load(signal) when the inputs change, after each write of this page, and as `refresh` says, but never twice at a time.
 * Returns { data, error, retry }. The data stays until newer data arrives.
 */
export function useQuery(load, inputs, refresh) {
  const [result, setResult] = useState({});
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    const aborter = new AbortController();
    let timer, loadedRevision;
    async function run(first) {
      const revision = state.status.header.revision;
      const upToDate = refresh?.onlyAfterChange && revision === loadedRevision;
      if (first || !(upToDate || document.hidden || state.needsLogin)) {
        const outcome = await load(aborter.signal).then(data => ({ data, error: null }), error => ({ error }));
        if (aborter.signal.aborted) return;
        loadedRevision = !outcome.error || isDenied(outcome.error) ? revision : null;
        setResult(previous => ({ ...previous, ...outcome }));
      }
      if (refresh) timer = setTimeout(run, refresh.millis, false);
    }
    run(true);
    return () => {
      aborter.abort();
      clearTimeout(timer);
    };
  }, [...inputs, attempt, state.generation]);
  return { ...result, retry: () => setAttempt(attempt + 1) };
}

/** Shows children(data) once the query has data, and its error above that. */
export function Loaded({ query: { data, error, retry }, children }) {
  if (error && isDenied(error)) return html`<${Empty} title="Permission denied">Your roles do not allow you to read this.<//>`;
  return html`
    ${error && html`<p class="notice bad" role="alert">${error.message} ${retry && html`<button type="button" onClick=${retry}>Try again</button>`}</p>`}
    ${data !== undefined ? children(data) : !error && html`<div class="loading" role="status" aria-label="Loading"><i /><i /><i /></div>`}`;
}

/** Shows children(items, response) for one page of a paged method at a time, or of load(token, signal), which returns { items, next }. */
export function Paged({ path, request, field, load, refresh, children }) {
  const [tokens, setTokens] = useState([]);
  const query = useQuery(signal => load?.(tokens.at(-1), signal) ?? nextPage(path, { ...request, page_token: tokens.at(-1) }, field, signal), [tokens], refresh);
  return html`<${Loaded} query=${query}>${page => html`
    ${children(page.items, page)}
    <${Pager} index=${tokens.length} hasNext=${page.next && page.next !== tokens.at(-1)}
      onPrevious=${() => setTokens(tokens.slice(0, -1))} onNext=${() => setTokens([...tokens, page.next])} />`}<//>`;
}

/** Shows children(items) for one page of an array at a time. */
export function PagedArray({ items, pageSize, children }) {
  const [chosen, choose] = useState(0);
  const last = Math.max(0, Math.ceil(items.length / pageSize) - 1);
  const index = Math.min(chosen, last);
  return html`
    ${children(items.slice(index * pageSize, (index + 1) * pageSize))}
    <${Pager} index=${index} hasNext=${index < last} onPrevious=${() => choose(index - 1)} onNext=${() => choose(index + 1)} />`;
}

/** Shows the top of the list whose pager was used, in a card that scrolls or on the page. */
function scrollToTop({ target, currentTarget: { parentElement: list } }) {
  if (!target.matches('button')) return;
  if (list.getBoundingClientRect().top < 0) list.scrollIntoView();
  list.closest('.card, dialog .content')?.scrollTo(0, 0);
}

const Pager = ({ index, hasNext, onPrevious, onNext }) => (hasNext || index > 0) && html`<div class="pager" onClickCapture=${scrollToTop}>
  <button type="button" disabled=${!index} onClick=${onPrevious}>Previous</button>
  <span class="muted">Page ${index + 1}</span>
  <button type="button" disabled=${!hasNext} onClick=${onNext}>Next</button>
</div>`;

/** Returns { run, busy, error } for something that the user starts. */
export function useAction(action) {
  const [progress, setProgress] = useState({});
  async function run(event) {
    event.preventDefault();
    if (progress.busy) return;
    setProgress({ busy: true });
    setProgress(await action(event).then(() => ({}), error => ({ error })));
  }
  return { ...progress, run };
}

export const ErrorNotice = ({ error }) => error && html`<p class="notice bad" role="alert">${error.message}</p>`;

/**
 * A modal form. onConfirm gets its fields, and a signal that is aborted when the dialog is gone. If it fails, the dialog stays open and shows why.
 * The outcome of a request that outlasts its dialog becomes a notice, unless onConfirm throws the signal's reason.
 * `guarded` is for a dialog that has called useLeaveGuard(), so that Escape asks too.
 */
export function Dialog({ title, action, danger, disabled, guarded, onConfirm, onClose, children }) {
  const dialog = useRef();
  const aborter = useMemo(() => new AbortController(), []);
  const cancelled = useRef(false);
  useLayoutEffect(() => {
    dialog.current.showModal();
    return () => aborter.abort();
  }, []);
  const submit = useAction(async event => {
    try {
      await onConfirm(Object.fromEntries(new FormData(event.target)), aborter.signal);
    } catch (error) {
      if (aborter.signal.aborted && error !== aborter.signal.reason) update({ notice: { tone: 'bad', text: `${action}: ${error.message}` } });
      throw error;
    }
    if (cancelled.current) update({ notice: { tone: 'warn', text: `${action}: this was under way when you cancelled, and has taken effect.` } });
    dialog.current?.close();
  });
  function close() {
    cancelled.current = true;
    aborter.abort();
    onClose();
  }
  return html`<dialog ref=${dialog} onClose=${close} onCancel=${event => guarded && !mayLeave() && event.preventDefault()} aria-label=${title}>
    <form onSubmit=${submit.run}>
      <h2>${title}</h2>
      <div class="content">${children}</div>
      <${ErrorNotice} error=${submit.error} />
      <footer>
        <button type="button" autofocus=${danger} onClick=${() => dialog.current.close()}>Cancel</button>
        <button class=${danger ? 'danger' : 'primary'} disabled=${disabled || submit.busy}>${action}</button>
      </footer>
    </form>
  </dialog>`;
}

/** A button that opens children(close), which is a Dialog. */
export function DialogButton({ label, children, ...attributes }) {
  const [open, setOpen] = useState(false);
  return html`<button ...${attributes} onClick=${() => setOpen(true)}>${label}</button>${open && children(() => setOpen(false))}`;
}

export const PageHeader = ({ title, children }) => html`<header class="page"><h1>${title}</h1><div class="actions">${children}</div></header>`;

/** Calls onSearch with a byte string, or with undefined if the field is empty. */
export function SearchField({ value, placeholder, onSearch }) {
  function submit(event) {
    event.preventDefault();
    onSearch(parseKey(event.target.elements.text.value.trim()) || undefined);
  }
  // Memoized, because each rendering would reset what the user has typed.
  const input = useMemo(() => html`<input type="search" name="text" value=${showKey(value)} placeholder="${placeholder}  ( / )" aria-label="Search" />`, [value]);
  return html`<form class="actions" role="search" onSubmit=${submit}>${input}</form>`;
}

export const Card = ({ title, children, ...attributes }) =>
  html`<section class="card" ...${attributes}>${title && html`<h2>${title}</h2>`}${children}</section>`;

export const Empty = ({ title, children }) => html`<div class="empty"><strong>${title}</strong><p>${children}</p></div>`;

/** The tone is good, warn, bad, accent or none. */
export const Badge = ({ tone = '', children }) => html`<span class="badge ${tone}">${children}</span>`;

export const Bar = ({ value = 0, max, tone = '' }) =>
  html`<span class="bar ${tone}"><i style=${{ width: `${Math.min(100, (100 * value) / max || 0)}%` }} /></span>`;

/** The label leaves out the folder, if one is given. */
export const KeyLink = ({ name, folder = '' }) => html`<a class="mono" href=${link('keys', { key: name })}>${showKey(name.slice(folder.length) || name)}</a>`;

/**
 * A column name that starts with # is that of numbers. `head` replaces the header cells. On a narrow screen each row is a block under its
 * first cell, and console.css labels the other cells, up to the twelfth.
 */
export function Table({ columns, head, children }) {
  const names = columns.map(name => name.replace('#', ''));
  const labels = Object.fromEntries(names.map((name, i) => [`--column-${i + 1}`, JSON.stringify(name)]));
  return html`<table class="labeled" style=${labels}>
    <thead><tr>${head ?? names.map((name, i) => html`<th class=${columns[i][0] === '#' ? 'number' : ''}>${name}</th>`)}</tr></thead>
    <tbody>${children}</tbody>
  </table>`;
}

/** Links each folder of a path to that prefix on a page. */
export function Breadcrumbs({ page, path }) {
  const parts = path.match(/[^/]*\/|[^/]+/g) ?? [];
  return html`<div class="breadcrumbs">
    <a class="all" href=${link(page)}>All keys</a>
    <span class="mono">${parts.map((part, i) => i === parts.length - 1
      ? html`<b>${showKey(part)}</b>`
      : html`<a href=${link(page, { prefix: parts.slice(0, i + 1).join('') })}>${showKey(part)}</a>`)}</span>
  </div>`;
}

/** For a user who may not read all keys, links to the prefixes that the user may read. */
export const PermittedPrefixes = ({ page }) => state.user?.readable && html`<p class="chips permitted muted">
  Your prefixes: ${readablePrefixes().map(prefix => html`<a class="badge mono" href=${link(page, { prefix })}>${showKey(prefix)}</a>`)}
</p>`;

const ICONS = {
  overview: 'M2 12h4l3-8 6 16 3-8h4',
  clients: 'M4 8h15m-4-4 4 4-4 4M20 16H5m4-4-4 4 4 4',
  keys: 'M3 6a1 1 0 0 1 1-1h5l2 3h9a1 1 0 0 1 1 1v9a1 1 0 0 1-1 1H4a1 1 0 0 1-1-1z',
  usage: 'M5 20v-8M12 20V4M19 20V9',
  history: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18M12 7v5l3 2',
  leases: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  services: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.1M8 17h.1',
  pekko: 'M12 3a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5M5 16a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5M19 16a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5M10.5 8 6.5 16M13.5 8l4 8M7.5 18.5h9',
  access: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M4 21c0-7 16-7 16 0',
  maintenance: 'M4 7h9M17 7h3M4 17h3M11 17h9M13 5h4v4h-4zM7 15h4v4H7z',
  chevron: 'm9 6 6 6-6 6',
  good: 'm5 13 4 4L19 7',
  warn: 'M12 6v8M12 18h.1',
  bad: 'm7 7 10 10M17 7 7 17',
};

export const Icon = ({ name }) => html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${ICONS[name]} /></svg>`;
