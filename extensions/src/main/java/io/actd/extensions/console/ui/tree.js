// The key tree. Each open folder asks the server for its children, one page at a time.
import { html, useEffect, useRef, useState } from './lib/preact.js';
import { call, read, readableRanges } from './api.js';
import { contains, fromBase64, prefixOf, showKey } from './bytes.js';
import { LIVE, Icon, Loaded, go, useQuery } from './components.js';
import { count } from './format.js';

const PAGE_SIZE = 100;

/** `selected` is { key } or { prefix }. */
export function Tree({ selected }) {
  const tree = useRef();
  useEffect(() => keepSelectionInView(tree.current.parentElement), [selected.key, selected.prefix]);
  const roots = readableRanges('').map(range => {
    const prefix = prefixOf(range);
    if (prefix === '') return html`<${Children} prefix="" depth=${0} selected=${selected} />`;
    if (prefix !== null) return html`<${Folder} prefix=${prefix} label=${prefix} depth=${0} selected=${selected} alone />`;
    return html`<${Children} prefix="" range=${range} depth=${0} selected=${selected} />`;
  });
  return html`<div ref=${tree} class="tree" role="tree" aria-label="Keys" tabindex="0" onKeyDown=${moveFocus}>${roots}</div>`;
}

/** Scrolls the pane to the selected row while folders load, until the user touches the pane or the returned function is called. */
function keepSelectionInView(pane) {
  function scroll() {
    const row = pane.querySelector('[aria-selected=true]')?.getBoundingClientRect();
    const view = pane.getBoundingClientRect();
    // scrollIntoView() would also scroll the page.
    if (row && (row.top < view.top || row.bottom > view.bottom)) pane.scrollTop += row.top - view.top - view.height / 2;
  }
  const observer = new MutationObserver(scroll);
  const resizes = new ResizeObserver(scroll);
  const aborter = new AbortController();
  function stop() {
    observer.disconnect();
    resizes.disconnect();
    aborter.abort();
  }
  observer.observe(pane, { childList: true, subtree: true });
  for (const type of ['pointerdown', 'wheel', 'keydown']) pane.addEventListener(type, stop, { passive: true, signal: aborter.signal });
  resizes.observe(pane);
  return stop;
}

/** A page token of Usage is the name of the page's first child (UsageScan), so a page can start at any child. */
async function childrenOfPrefix(prefix, from = '') {
  const page = await call('actd/usage', { prefix: btoa(prefix), count_only: true, serializable: true, limit: PAGE_SIZE, page_token: btoa(from) });
  const children = (page.children ?? []).map(child => {
    const name = fromBase64(child.prefix);
    return { name, keys: child.keys, isFolder: name !== prefix && name.endsWith('/') };
  });
  return { children, next: fromBase64(page.next_page_token) };
}

/** A permission may cover a range that is not a prefix. Its keys are listed without folders. */
async function childrenOfRange(range, from = range.key) {
  const { kvs, more } = await read({ ...range, key: from }, { keys_only: true, limit: PAGE_SIZE });
  return { children: kvs.map(({ key }) => ({ name: key })), next: more && kvs.at(-1).key + '\0' };
}

/** The name of the child that is selected or contains the selection, if any. */
function selectedChild(prefix, range, selected) {
  const path = selected.key ?? selected.prefix;
  if (range) return contains(range, path) ? path : undefined;
  return path.startsWith(prefix) ? prefix + path.slice(prefix.length).match(/^[^/]*\/?/)[0] : undefined;
}

/** Starts at the selected child if that is beyond the loaded pages. */
function Children({ prefix, range, depth, selected }) {
  const child = selectedChild(prefix, range, selected);
  const [start, setStart] = useState();
  const [following, setFollowing] = useState(true);
  useEffect(() => {
    setFollowing(true);
    if (child < start) setStart(undefined);
  }, [child]);
  function showFirst() {
    setFollowing(false);
    setStart(undefined);
  }
  return html`
    ${start && html`<${Row} depth=${depth} onClick=${showFirst}><span class="more">Show from the start</span><//>`}
    <${Page} key=${start ?? ''} ...${{ prefix, range, depth, selected }} token=${start} wanted=${following ? child : undefined} skipTo=${setStart} />`;
}

function Page(properties) {
  const { prefix, range, token, depth, selected, wanted, skipTo } = properties;
  const [more, setMore] = useState(false);
  const query = useQuery(() => (range ? childrenOfRange(range, token) : childrenOfPrefix(prefix, token)), [token], LIVE);
  const isBeyond = Boolean(!more && query.data?.next && wanted >= query.data.next);
  useEffect(() => {
    if (isBeyond) skipTo(wanted);
  }, [isBeyond, wanted]);
  return html`<${Loaded} query=${query}>${({ children, next }) => html`
    ${children.map(({ name, keys, isFolder }) => {
      const label = name.slice(prefix.lastIndexOf('/') + 1) || name;
      return isFolder
        ? html`<${Folder} key=${name} prefix=${name} label=${label} keys=${keys} depth=${depth} selected=${selected} alone=${children.length === 1 || name === '/'} />`
        : html`<${Row} key=${name} depth=${depth} selected=${selected.key === name} onClick=${() => go('keys', { key: name })}>
            <span class="label">${showKey(label)}</span>
          <//>`;
    })}
    ${!children.length && !token && html`<p class="muted">No keys</p>`}
    ${next && (more
      ? html`<${Page} ...${properties} token=${next} />`
      : html`<${Row} depth=${depth} onClick=${() => setMore(true)}><span class="more">Show more</span><//>`)}`}<//>`;
}

function Folder({ prefix, label, keys, depth, selected, alone }) {
  const path = selected.key ?? selected.prefix;
  const [open, setOpen] = useState(alone || path.startsWith(prefix));
  useEffect(() => {
    if (path.startsWith(prefix)) setOpen(true);
  }, [path]);
  const isSelected = selected.prefix === prefix;
  function select() {
    setOpen(!isSelected || !open);
    go('keys', { prefix });
  }
  function toggle(event) {
    event.stopPropagation();
    setOpen(!open);
  }
  return html`
    <${Row} depth=${depth} selected=${isSelected} aria-expanded=${String(open)} onClick=${select}>
      <span class="toggle" onClick=${toggle}><${Icon} name="chevron" /></span>
      <span class="label">${showKey(label)}</span>
      ${keys && html`<span class="count">${count(keys)}</span>`}
    <//>
    ${open && html`<${Children} prefix=${prefix} depth=${depth + 1} selected=${selected} />`}`;
}

const Row = ({ depth, selected = false, children, ...attributes }) => html`
  <div role="treeitem" tabindex="-1" aria-level=${depth + 1} aria-selected=${String(selected)}
    style=${{ paddingLeft: `${24 + depth * 14}px` }} ...${attributes}>${children}</div>`;

/** The keys of the WAI-ARIA tree pattern. */
function moveFocus(event) {
  const rows = [...event.currentTarget.querySelectorAll('[role=treeitem]')];
  const index = rows.indexOf(event.target);
  const row = rows[index];
  const toggle = () => row.querySelector('.toggle').click();
  const parent = () => rows.slice(0, index).findLast(other => other.ariaLevel < Number(row?.ariaLevel));
  const action = {
    ArrowDown: () => rows[index + 1]?.focus(),
    ArrowUp: () => rows[index - 1]?.focus(),
    ArrowRight: () => (row?.ariaExpanded === 'false' ? toggle() : rows[index + 1]?.focus()),
    ArrowLeft: () => (row?.ariaExpanded === 'true' ? toggle() : parent()?.focus()),
    Home: () => rows[0]?.focus(),
    End: () => rows.at(-1)?.focus(),
    Enter: () => row?.click(),
  }[event.key];
  if (!action || event.altKey || event.target.matches('button')) return;
  event.preventDefault();
  action();
}
