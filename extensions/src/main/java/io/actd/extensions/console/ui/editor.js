// Shows, creates, edits and deletes one key. Every write is a compare-and-set on the mod revision that the user has seen.
import { html, useMemo, useState } from './lib/preact.js';
import { read, write } from './api.js';
import { asText, keyRange, parseHex, parseKey, showKey, toHex, utf8 } from './bytes.js';
import { ValueField, useDraft } from './code.js';
import { Breadcrumbs, Dialog, DialogButton, Empty, ErrorNotice, LIVE, Loaded, go, link, useAction, useLeaveGuard, useQuery } from './components.js';
import { entityOf } from './entity.js';
import { count, size } from './format.js';
import { mayBeSecret, useDecoded } from './kubernetes.js';
import { LeaseLink } from './leases.js';
import { UndoHint } from './undo.js';
import { Diff, KubernetesValue, Value, describe } from './values.js';

const VIEWS = { JSON: ['JSON', 'Text', 'Binary'], Text: ['Text', 'Binary'], Binary: ['Binary'] };

/** Runs an operation if the key has the mod revision, which is 0 for a missing key; else fails with the message. */
async function compareAndSet(key, modRevision, operation, message) {
  const compare = [{ key: btoa(key), target: 'MOD', result: 'EQUAL', mod_revision: modRevision }];
  const { succeeded } = await write('kv/txn', { compare, success: [operation] });
  if (!succeeded) throw new Error(message);
}

export function KeyView({ name }) {
  const query = useQuery(async () => (await read(keyRange(name))).kvs[0] ?? null, [], LIVE);
  const [editing, setEditing] = useState(false);
  const entity = query.data && entityOf(query.data);
  const idle = query.data && !editing;
  return html`
    <header>
      <${Breadcrumbs} page="keys" path=${name} />
      <div class="actions">
        ${entity && html`<a class="button" href=${link('pekko', entity)}>Decode</a>`}
        <a class="button" href=${link('history', { key: name })}>History</a>
        <button disabled=${!idle} onClick=${() => setEditing(true)}>${idle && mayBeSecret(query.data.value) ? 'Show and edit' : 'Edit'}</button>
        <${DialogButton} label="Delete" class="risky" disabled=${!idle}>${close => html`<${DeleteDialog} current=${query.data} onClose=${close} />`}<//>
      </div>
    </header>
    <${Loaded} query=${query}>${kv => editing ? html`<${Editor} current=${kv} onClose=${() => setEditing(false)} />`
      : kv ? html`<${Viewer} kv=${kv} />`
      : html`<${Empty} title="This key does not exist">If it was deleted, its history can restore it.<//>`}<//>`;
}

function Viewer({ kv }) {
  const { query, toggles } = useDecoded([kv.value], kv.mod_revision);
  const { kubernetes } = useMemo(() => describe(kv.value), [kv.value]);
  // The previous value of an object stays until the new one is decoded.
  const decoded = kubernetes && query.data?.[0];
  const bytes = decoded?.bytes ?? kv.value;
  const { format } = useMemo(() => describe(bytes), [bytes]);
  const views = decoded?.yaml ? ['YAML', ...VIEWS[format]] : VIEWS[format];
  const [chosen, choose] = useState();
  const view = views.includes(chosen) ? chosen : views[0];
  return html`
    <dl class="facts">
      <div><dt>Size</dt><dd>${size(kv.value.length)}</dd></div>
      <div><dt>Version</dt><dd>${count(kv.version)}</dd></div>
      <div><dt>Create revision</dt><dd>${count(kv.create_revision)}</dd></div>
      <div><dt>Mod revision</dt><dd>${count(kv.mod_revision)}</dd></div>
      ${kv.lease && html`<div><dt>Lease</dt><dd><${LeaseLink} id=${kv.lease} /></dd></div>`}
      <div class="segments">${views.map(name => html`
        <button aria-pressed=${String(name === view)} onClick=${() => choose(name)}>${name === 'Binary' ? 'Hex' : name}</button>`)}</div>
    </dl>
    ${decoded?.summary && html`<div class="object"><span class="grow">${decoded.summary}</span>${toggles}</div>`}
    ${kubernetes
      ? html`<${Loaded} query=${query}>${() => html`<${KubernetesValue} decoded=${decoded} format=${view} />`}<//>`
      : html`<${Value} bytes=${bytes} format=${view} />`}`;
}

/** The editor turns all line ends into \n. Text whose line ends could not be restored is edited as hex, like binary data. */
function codecFor(bytes) {
  const text = asText(bytes);
  const lineEnd = text?.includes('\r\n') ? '\r\n' : '\n';
  const encode = draft => utf8(draft.replaceAll('\n', lineEnd));
  const draft = text?.replace(/\r\n?/g, '\n');
  return text !== null && encode(draft) === bytes ? { draft, encode } : { draft: toHex(bytes), encode: parseHex, hex: true };
}

function Editor({ current, onClose }) {
  const [{ key }] = useState(current);
  const [base, setBase] = useState(current);
  const codec = useMemo(() => codecFor(current.value), []);
  const draft = useDraft(key, codec.draft, codec.hex);
  useLeaveGuard(draft.changed);
  const save = useAction(async () => {
    const put = { key: btoa(key), value: btoa(codec.encode(draft.result())), ignore_lease: Boolean(base?.lease) };
    await compareAndSet(key, base?.mod_revision ?? 0, { request_put: put }, 'Not saved: the key has changed since you began to edit.');
    onClose();
  });
  function onKeyDown(event) {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) save.run(event);
    if (event.key === 'Escape' && !draft.changed) onClose();
  }
  return html`<form class="editor" onSubmit=${save.run} onKeyDown=${onKeyDown}>
    ${current?.mod_revision !== base?.mod_revision && !save.busy && html`
      <p class="notice warn">
        Somebody has ${current ? 'changed' : 'deleted'} this key meanwhile.
        <button type="button" onClick=${() => setBase(current)}>Keep my version</button>
      </p>
      <${Diff} before=${base?.value} after=${current?.value} />`}
    <${ValueField} draft=${draft} autofocus />
    <${ErrorNotice} error=${save.error} />
    <div class="actions">
      <button class="primary" disabled=${save.busy}>Save</button>
      <button type="button" onClick=${onClose}>Cancel</button>
      <span class="muted">Ctrl+Enter saves, unless somebody else has changed the key.</span>
    </div>
  </form>`;
}

function DeleteDialog({ current, onClose }) {
  const [{ key, mod_revision, lease }] = useState(current);
  const remove = () => compareAndSet(key, mod_revision, { request_delete_range: { key: btoa(key) } }, 'Not deleted: the key has changed meanwhile.');
  return html`<${Dialog} title="Delete this key?" action="Delete key" danger onConfirm=${remove} onClose=${onClose}>
    <p>This deletes <b class="mono">${showKey(key)}</b>.</p>
    <${UndoHint} leased=${Boolean(lease)} />
  <//>`;
}

export function NewKeyDialog({ folder, onClose }) {
  const [name, setName] = useState(showKey(folder));
  const draft = useDraft(name, '');
  const release = useLeaveGuard(draft.changed);
  async function create(_, signal) {
    const key = parseKey(name);
    await compareAndSet(key, 0, { request_put: { key: btoa(key), value: btoa(utf8(draft.result())) } }, 'This key exists already.');
    release();
    if (!signal.aborted) go('keys', { key });
  }
  return html`<${Dialog} title="New key" action="Create" guarded=${draft.changed} onConfirm=${create} onClose=${onClose}>
    <label>Key<input class="mono" name="key" required value=${name} onInput=${event => setName(event.target.value)} /></label>
    <${ValueField} draft=${draft} />
  <//>`;
}
