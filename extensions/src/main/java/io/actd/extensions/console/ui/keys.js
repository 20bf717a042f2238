// What is in the store? The tree, search, and the actions on a folder.
import { html, useMemo } from './lib/preact.js';
import { read, readablePrefixes, readableRanges, state, write } from './api.js';
import { folderOf, fromBase64, parseKey, prefixRange, rangeFields, showKey } from './bytes.js';
import {
  Breadcrumbs, Card, Dialog, DialogButton, Empty, LIVE, Loaded, PageHeader, Paged, go, link, useQuery,
} from './components.js';
import { KeyView, NewKeyDialog } from './editor.js';
import { KeyList, SearchRow } from './folder.js';
import { plural } from './format.js';
import { ExportButton, ImportDialog } from './transfer.js';
import { Tree } from './tree.js';
import { UndoHint } from './undo.js';

export function Keys({ parameters: { key, prefix = '', search, values } }) {
  const folder = key ? folderOf(key) : prefix;
  return html`
    <${PageHeader} title="Keys">
      <${SearchForm} search=${search} values=${values} />
      <${DialogButton} label="Import">${close => html`<${ImportDialog} onClose=${close} />`}<//>
      <${DialogButton} label="New key" class="primary">${close => html`<${NewKeyDialog} folder=${folder} onClose=${close} />`}<//>
    <//>
    <div class="split">
      <${Card}><${Tree} key=${JSON.stringify(state.user?.readable)} selected=${key ? { key } : { prefix }} /><//>
      <${Card} id="detail" key=${location.hash}>
        ${search ? html`<${SearchResults} search=${search} values=${values} />`
          : key ? html`<${KeyView} name=${key} />` : html`<${FolderView} prefix=${prefix} />`}
      <//>
    </div>`;
}

function SearchForm({ search = '', values }) {
  function submit(event) {
    event.preventDefault();
    const { text, inValues } = event.currentTarget.elements;
    go('keys', text.value ? { search: parseKey(text.value), values: inValues.checked ? '1' : undefined } : {});
  }
  function leave(event) {
    if (event.key === 'Escape' || event.key === 'ArrowDown') document.querySelector('.tree').focus();
  }
  // Memoized, because each rendering would reset what the user has typed.
  return useMemo(() => html`<form class="actions" role="search" onSubmit=${submit}>
    <input type="search" name="text" value=${showKey(search)} placeholder="Search all folders  ( / )" aria-label="Search" onKeyDown=${leave} />
    <label class="inline"><input type="checkbox" name="inValues" checked=${Boolean(values)} onChange=${event => event.target.form.requestSubmit()} />in values</label>
  </form>`, [search, values]);
}

const SearchResults = ({ search, values }) => readablePrefixes().map(prefix => html`
  <h2>Keys ${prefix && `under ${showKey(prefix)} `}that contain “${showKey(search)}”${values && ' in their name or value'}</h2>
  <${Paged} path="actd/search" field="keys" request=${{ prefix: btoa(prefix), text: btoa(search), values: Boolean(values), limit: 100 }}>
    ${keys => keys.length
      ? html`<table class="matches"><tbody>${keys.map(key => html`<${SearchRow} key=${key} name=${fromBase64(key)} search=${values && search} />`)}</tbody></table>`
      : html`<${Empty} title="No matches" />`}
  <//>`);

function FolderView({ prefix }) {
  const ranges = readableRanges(prefix);
  const query = useQuery(async () => {
    const pages = await Promise.all(ranges.map(range => read(range, { count_only: true })));
    return pages.reduce((sum, page) => sum + Number(page.count ?? 0), 0);
  }, [], LIVE);
  const total = query.data;
  return html`
    <header>
      <${Breadcrumbs} page="keys" path=${prefix} />
      ${total > 0 && html`<span class="muted">${plural(total, 'key')}</span>`}
      <div class="actions">
        <a class="button" href=${link('history', { prefix: prefix || undefined })}>History</a>
        <a class="button" href=${link('usage', { prefix: prefix || undefined })}>Usage</a>
        <${ExportButton} ranges=${ranges} />
        ${prefix && html`<${DialogButton} label="Delete" class="risky" disabled=${!total}>${close => html`
          <${Dialog} title="Delete this folder?" action="Delete ${plural(total, 'key')}" danger onClose=${close}
              onConfirm=${() => write('kv/deleterange', rangeFields(prefixRange(prefix)))}>
            <p>This deletes all keys that start with <b class="mono">${showKey(prefix)}</b>.</p>
            <${UndoHint} />
          <//>`}<//>`}
      </div>
    </header>
    <${Loaded} query=${query}>${() => total
      ? html`<${KeyList} ranges=${ranges} folder=${folderOf(prefix)} />`
      : html`<${Empty} title="No keys here">${ranges.length ? 'Create one with “New key”, or import a file.' : `The roles of ${state.user.name} allow reading none.`}<//>`}
    <//>`;
}
