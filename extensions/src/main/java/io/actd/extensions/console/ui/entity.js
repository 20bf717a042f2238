// What has an entity of a Pekko application stored? Its durable state, its latest snapshot and its events, which the member decodes.
import { html, useMemo, useState } from './lib/preact.js';
import { mayRead, read } from './api.js';
import { asText, fromBase64, keyRange, prefixRange, showKey } from './bytes.js';
import { Badge, Card, Empty, Loaded, PageHeader, go, link, useQuery } from './components.js';
import { count, time } from './format.js';
import { decodeLater } from './kubernetes.js';
import { DELETED, EVENT, HIGHEST, JOURNAL, NUMBER_DIGITS, NUMBER_PATTERN, SEPARATOR, SNAPSHOT, STATE } from './layout.js';
import { Value, describe } from './values.js';

/** Decode returns no more events of one atomic write. */
const PAGE_SIZE = 25;
/** A page ends after the write that exceeds this size. */
const MAX_PAGE_BYTES = 2 << 20;
/** A longer object is shown on request. */
const PREVIEW_BYTES = 300;
/** The ID of the serializer jackson-json. */
const JACKSON_JSON = '31';

const EVENT_KEY = new RegExp(`^([^]*?)${JOURNAL}([^${SEPARATOR}]*)${SEPARATOR}${EVENT}(${NUMBER_PATTERN})$`);
const SNAPSHOT_KEY = new RegExp(`^([^]*?)${SNAPSHOT}([^${SEPARATOR}]*)${SEPARATOR}${NUMBER_PATTERN}$`);
const STATE_KEY = new RegExp(`^([^]*?)${STATE}([^]*)$`);

const journalOf = (prefix, id) => prefix + JOURNAL + id + SEPARATOR;
const hex = sequenceNr => sequenceNr.toString(16).padStart(NUMBER_DIGITS, '0');
const sequenceNrOf = digits => (/^00[01][0-9a-f]{13}$/.test(digits) ? parseInt(digits, 16) : 0);

/** Returns the parameters of the page that decodes a key-value; undefined unless it is an event, a snapshot or a durable state. */
export function entityOf({ key, value }) {
  const [, prefix, id, digits] = key.match(EVENT_KEY) ?? key.match(SNAPSHOT_KEY) ?? (looksLikeState(value) ? key.match(STATE_KEY) : null) ?? [];
  return id && { prefix, id, to: digits && String(sequenceNrOf(digits)) };
}

export const looksLikeState = value => /^[\x01-\x03][^]{16}/.test(value);

/** Reads `highest` or `deleted` of an entity's journal. Returns 0 if it is missing or malformed. */
export async function readSequenceNr(prefix, id, name) {
  const { kvs } = await read(keyRange(journalOf(prefix, id) + name));
  return sequenceNrOf(kvs[0]?.value);
}

/** Returns the objects in a key-value, each with the key. A malformed value ends with one that has a `problem`. */
async function objectsOf({ key, value }, options, signal) {
  const { pekko_objects, problem = !pekko_objects && !options.from_sequence_nr && 'The format is unknown.' } =
    await decodeLater({ key, bytes: value, options, signal });
  const objects = (pekko_objects ?? []).map(object => ({ ...object, key, data: fromBase64(object.data) }));
  return problem ? [...objects, { key, problem, data: '' }] : objects;
}

/** Returns { events, from, to, highest, deleted }: the events with the sequence numbers `from` to `to`, newest first. */
async function readEvents(prefix, id, wanted, signal) {
  const [highest, deleted] = await Promise.all([HIGHEST, DELETED].map(name => readSequenceNr(prefix, id, name)));
  const to = wanted < highest ? Math.max(Math.floor(wanted), deleted + 1) : highest;
  let from = Math.max(deleted + 1, to - PAGE_SIZE + 1);
  // The key of an atomic write ends with its last sequence number, which may lie beyond the page.
  const folder = journalOf(prefix, id) + EVENT;
  const lastOf = ({ key }) => sequenceNrOf(key.slice(folder.length));
  const { kvs } = await read({ ...prefixRange(folder), key: folder + hex(from) }, { keys_only: true, limit: PAGE_SIZE });
  const writes = kvs.filter((_, i) => i === 0 || lastOf(kvs[i - 1]) < to).reverse();
  const values = [];
  let bytes = 0;
  for (const write of writes) {
    if (bytes > MAX_PAGE_BYTES || signal.aborted) {
      from = lastOf(write) + 1;
      break;
    }
    const [kv] = (await read(keyRange(write.key))).kvs;
    if (kv) values.push(kv);
    bytes += kv?.value.length ?? 0;
  }
  const decoded = await Promise.all(values.map(kv => objectsOf(kv, { from_sequence_nr: from }, signal)));
  const events = decoded.flatMap(objects => objects.reverse()).filter(event => event.problem || event.sequence_nr <= to).slice(0, 2 * PAGE_SIZE);
  return { events, from, to, highest, deleted };
}

/** Returns the object in the last key of a range, with that key's `version` and the `count` of keys; null if there is none. */
async function readLast(range, signal) {
  const { kvs: [kv], count } = await read(range, { sort_order: 'DESCEND', sort_target: 'KEY', limit: 1 });
  return kv ? { ...(await objectsOf(kv, {}, signal))[0], version: kv.version, count } : null;
}

export function Entity({ prefix, id, to }) {
  const [loads, setLoads] = useState(0);
  const ranges = [keyRange(prefix + STATE + id), prefixRange(prefix + SNAPSHOT + id + SEPARATOR), prefixRange(journalOf(prefix, id))];
  const [state, snapshot] = ranges.slice(0, 2).map(range => useQuery(async signal => (mayRead(range) ? readLast(range, signal) : null), [loads]));
  const journal = useQuery(signal => readEvents(prefix, id, to, signal), [loads, String(to)]);
  const hidden = ['durable state', 'snapshots', 'events'].filter((_, i) => !mayRead(ranges[i]));
  return html`
    <${PageHeader} title=${html`<a href=${link('pekko', { prefix })}>Pekko</a> <span class="muted">/</span> ${showKey(id)}`}>
      <button onClick=${() => setLoads(loads + 1)}>Refresh</button>
    <//>
    ${hidden.length > 0 && html`<p class="notice warn">Your roles do not allow you to read this entity's ${new Intl.ListFormat('en').format(hidden)}.</p>`}
    <${Loaded} query=${state}>${object => object && html`<${Card} id="state" title="Durable state">
      <${StoredObject} key=${object.version} label="Version ${count(object.version)}" object=${object} />
    <//>`}<//>
    <${Loaded} query=${snapshot}>${object => object && html`<${Card} id="snapshot" title="Latest snapshot${object.count > 1 ? ` of ${count(object.count)}` : ''}">
      <${StoredObject} key=${object.key} label="After event ${count(sequenceNrOf(object.key.slice(-NUMBER_DIGITS)))}" object=${object} />
    <//>`}<//>
    ${mayRead(ranges[2]) && html`<${Loaded} query=${journal}>${page => page.highest
      ? html`<${Events} ...${page} show=${to => go('pekko', { prefix, id, to: to < page.highest ? String(to) : undefined })} />`
      : state.data === null && snapshot.data === null && html`<${Card}><${Empty} title="Nothing is stored for this persistence ID" /><//>`}<//>`}`;
}

function Events({ events, from, to, highest, deleted, show }) {
  function jump(event) {
    event.preventDefault();
    show(Number(event.target.elements.to.value));
    event.target.reset();
  }
  return html`<${Card} id="entity-events">
    <header>
      <h2 class="grow">${from <= to ? `Events ${count(from)} to ${count(to)} of ${count(highest)}` : 'Events'}</h2>
      <form class="actions" onSubmit=${jump}>
        <input type="number" name="to" min="1" required placeholder="Go to event" aria-label="Go to event" />
        <button type="button" disabled=${to >= highest} onClick=${() => show(to + PAGE_SIZE)}>Newer</button>
        <button type="button" disabled=${from <= deleted + 1} onClick=${() => show(from - 1)}>Older</button>
      </form>
    </header>
    ${events.map(event => html`<${StoredObject} key="${event.key} ${event.sequence_nr}" label=${event.sequence_nr && count(event.sequence_nr)} object=${event} />`)}
    ${deleted > 0 && from <= deleted + 1 && html`<p class="none muted">The events up to ${count(deleted)} are deleted.</p>`}
  <//>`;
}

/** The first events of one atomic write. */
export function WrittenEvents({ kv }) {
  const query = useQuery(signal => objectsOf(kv, {}, signal), [kv.key, kv.mod_revision]);
  return html`<${Loaded} query=${query}>${events => events.map(event => html`
    <${StoredObject} label=${event.sequence_nr && count(event.sequence_nr)} object=${event} />`)}<//>`;
}

function StoredObject({ label, object: { key, unix_millis, serializer_id, manifest, data, gzip, cbor, truncated, problem } }) {
  const [open, setOpen] = useState(false);
  // The member may have cut the last character in two.
  const bytes = useMemo(() => (truncated && asText(data) === null ? data.replace(/[\xc2-\xf4][\x80-\xbf]{0,2}$/, '') : data), [data]);
  const { format } = useMemo(() => describe(bytes), [bytes]);
  const isShort = format === 'Binary' ? bytes.length <= 64 : bytes.length <= PREVIEW_BYTES;
  const isDeleted = !problem && !serializer_id && !data;
  const encoding = cbor ? 'CBOR' : format === 'JSON' || serializer_id === JACKSON_JSON ? 'JSON' : `Serializer ${serializer_id ?? 0}`;
  return html`<article class="stored">
    <header>
      ${label && html`<b>${label}</b>`}
      <span class="grow mono" title=${manifest}>${problem || isDeleted ? html`<${Badge} tone="bad">${problem ?? 'Deleted'}<//>` : manifest?.replace(/^[\w.]*\./, '')}</span>
      ${!problem && !isDeleted && html`<${Badge}>${encoding}${gzip && ', gzip'}<//>`}
      ${unix_millis && html`<time class="muted">${time(unix_millis)}</time>`}
      <a href=${link('keys', { key })}>Key</a>
      ${!isShort && html`<button aria-expanded=${String(open)} onClick=${() => setOpen(!open)}>${open ? 'Collapse' : 'Expand'}</button>`}
    </header>
    ${(open || isShort) && truncated && html`<p class="notice warn">This is only the beginning of the object. The console decodes up to 64 KiB.</p>`}
    ${bytes && (isShort || open ? html`<${Value} bytes=${bytes} format=${format} compact=${isShort} />`
      : html`<div class="preview mono muted">${format === 'Binary' ? 'Binary data' : asText(bytes).slice(0, PREVIEW_BYTES)}</div>`)}
  </article>`;
}
