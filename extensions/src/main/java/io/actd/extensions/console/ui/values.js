// Shows values and the differences between them: JSON, text, Kubernetes objects and binary data.
import { html, useMemo, useState } from './lib/preact.js';
import './lib/diff.js';
import { asText, toHex } from './bytes.js';
import { Loaded } from './components.js';
import { count, plural, size } from './format.js';
import { mayBeKubernetes, pathOf, useDecoded } from './kubernetes.js';

const MAX_SHOWN_BYTES = 65_536;
const MAX_DIFF_EDITS = 400;
/** Of a value that is created, deleted or replaced as a whole, this much is shown at first. */
const FIRST_LINES = 40;
const FIRST_CHARS = 4000;
/** The unchanged part of a long line that is shown next to a change. */
const CONTEXT_CHARS = 80;
const CONTEXT_LINES = 2;
const MAX_HANGING_INDENT = 20;
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"(?:\s*:)?|\{\s*\}|\[\s*\]|[{}[\],]|[^\s{}[\],"]+/g;

/** Returns undefined unless the value is a JSON object or array. */
export function parseJson(bytes) {
  try {
    return /^\s*[{[]/.test(bytes) ? (JSON.parse(asText(bytes)) ?? undefined) : undefined;
  } catch {
    return undefined;
  }
}

/** Indents by tokens, because JSON.stringify would round large numbers and reorder or drop fields. */
export function indent(json) {
  let depth = 0;
  const newline = () => '\n' + '  '.repeat(Math.min(depth, 20));
  return json.match(JSON_TOKEN).map(token => {
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') depth--;
    if (token === '{' || token === '[' || token === ',') return token + newline();
    if (token === '}' || token === ']') return newline() + token;
    return token.endsWith(':') ? token + ' ' : token;
  }).join('');
}

/** The inverse of indent(). The space follows each comma and colon. */
export const oneLine = (json, space) => json.match(JSON_TOKEN).map(token => (/[,:]$/.test(token) ? token + space : token)).join('');

function hexDump(bytes) {
  return (bytes.match(/[^]{1,16}/g) ?? [])
    .map((line, i) => `${(i * 16).toString(16).padStart(6, '0')}  ${toHex(line).padEnd(47)}  ${line.replace(/[^ -~]/g, '.')}`)
    .join('\n');
}

/** Returns { format, kubernetes }: JSON, Text or Binary, and whether the value must be decoded before it is shown. */
export function describe(bytes) {
  return { format: parseJson(bytes) ? 'JSON' : asText(bytes) === null ? 'Binary' : 'Text', kubernetes: mayBeKubernetes(bytes) };
}

const wholeText = (bytes, format) => (format === 'Binary' ? hexDump(bytes) : format === 'JSON' ? indent(asText(bytes)) : asText(bytes));

/** The value as text in a format of describe(), cut off if it is long. */
function asFormat(bytes, format) {
  const text = wholeText(format === 'Binary' ? bytes.slice(0, MAX_SHOWN_BYTES) : bytes, format);
  const limit = format === 'Binary' ? Infinity : MAX_SHOWN_BYTES;
  const cut = format === 'Binary' ? bytes.length > MAX_SHOWN_BYTES : text.length > limit;
  return cut ? `${text.slice(0, limit)}\n… the rest of ${size(bytes.length)} is not shown` : text;
}

function highlight(json) {
  return json.split(/("(?:[^"\\]|\\.)*":?|-?\d[\d.eE+-]*|true|false|null)/).map((part, i) =>
    i % 2 ? html`<span class=${part.endsWith(':') ? 'name' : part[0] === '"' ? 'string' : 'literal'}>${part}</span>` : part);
}

/** `compact` keeps JSON on one line. */
export function Value({ bytes, format, compact }) {
  return useMemo(() => {
    if (!bytes) return html`<pre class="value muted">The value is empty.</pre>`;
    const text = compact && format === 'JSON' ? oneLine(asText(bytes), ' ') : asFormat(bytes, format);
    return html`<pre class="value" tabindex="0">${format === 'JSON' ? highlight(text) : text}</pre>`;
  }, [bytes, format, compact]);
}

/** Highlights only the start of a long text, which would otherwise need too many elements. */
function highlightYaml(yaml) {
  const parts = yaml.slice(0, MAX_SHOWN_BYTES).split(/^( *(?:- )*)([^\s-]\S*:)(?= |$)/m);
  return [...parts.map((part, i) => (i % 3 === 2 ? html`<span class="name">${part}</span>` : part)), yaml.slice(MAX_SHOWN_BYTES)];
}

/** Shows a value of useDecoded() as YAML, or its bytes in a format of describe(). */
export function KubernetesValue({ decoded: { bytes, yaml, problem, hidden }, format }) {
  return useMemo(() => html`
    ${problem && html`<p class="notice warn">${problem}</p>`}
    ${format === 'YAML' ? html`<pre class="value" tabindex="0">${highlightYaml(yaml)}</pre>`
      : hidden ? html`<pre class="value muted">The bytes of a Secret are hidden.</pre>`
      : html`<${Value} bytes=${bytes} format=${format} />`}`, [bytes, yaml, hidden, format]);
}

const remark = text => html`<pre class="diff"><div class="gap">${text}</div></pre>`;

/** The changed lines with some context. A missing value is that of a key that does not exist. */
export function Diff({ before = '', after = '' }) {
  return useMemo(() => {
    if (before === after) return before ? remark('The value is the same.') : null;
    if ([before, after].some(mayBeKubernetes)) return html`<${KubernetesDiff} before=${before} after=${after} />`;
    return diffOf([{ bytes: before }, { bytes: after }]) ?? remark('The values differ only in white space.');
  }, [before, after]);
}

function KubernetesDiff({ before, after }) {
  const { query, stale, toggles } = useDecoded([before, after]);
  const diff = useMemo(() => query.data && diffOf(query.data), [query.data]);
  return html`<${Loaded} query=${{ ...query, data: stale ? undefined : query.data }}>${([old, now]) => html`
    <div class="object"><span class="grow">${[now.summary ?? old.summary, now.problem ?? old.problem].filter(Boolean).join(' · ')}</span>${toggles}</div>
    ${diff ?? remark('The values differ only in parts that are not shown, such as the managed fields.')}`}<//>`;
}

/** Returns null if the two values look the same. */
function diffOf(values) {
  const [old, now] = values.map(({ bytes, yaml, hidden }) => yaml || (hidden ? '<hidden>\n' : bytes && wholeText(bytes, describe(bytes).format) + '\n'));
  if (old === now) return null;
  const show = values.some(({ yaml }) => yaml) ? highlightYaml : line => line;
  const parts = old && now && globalThis.Diff.diffLines(old, now, { maxEditLength: MAX_DIFF_EDITS });
  if (!parts) return html`<pre class="diff">
    ${old && now && html`<div class="gap">More than ${MAX_DIFF_EDITS} lines differ, so these are both values as a whole.</div>`}
    ${[['del', old], ['ins', now]].map(([tag, text]) => text && html`<${WholeValue} tag=${tag} text=${text} show=${show} />`)}
  </pre>`;
  const yamlLines = values[1].yaml && now.split('\n');
  let end = 0;
  return html`<pre class="diff">${parts.map((part, i) => {
    if (!part.removed) end += part.count;
    if (part.added || part.removed) return changedLines(part, parts[part.added ? i - 1 : i + 1]).map(line => row(part.added ? 'ins' : 'del', line, show));
    const last = i === parts.length - 1;
    const lines = linesOf(part.value);
    const rows = some => some.map(line => row('div', line.length > 2 * CONTEXT_CHARS ? `${line.slice(0, CONTEXT_CHARS)}…` : line, show));
    const [head, tail] = [i ? CONTEXT_LINES : 0, last ? 0 : CONTEXT_LINES];
    const hidden = lines.length - head - tail;
    if (hidden <= 2) return rows(lines);
    const path = yamlLines && !last && pathOf(yamlLines, Math.max(0, end - CONTEXT_LINES));
    const gap = html`<div class="gap">${plural(hidden, 'unchanged line')}${path ? `, then in ${path}` : ''}</div>`;
    return [...rows(lines.slice(0, head)), gap, ...rows(lines.slice(head + hidden))];
  })}</pre>`;
}

const linesOf = text => text.split('\n').slice(0, -1);

function row(tag, line, show) {
  const hangingIndent = `${Math.min(line.match(/^[ -]*/)[0].length + 2, MAX_HANGING_INDENT)}ch`;
  return html`<${tag} style=${{ '--indent': hangingIndent }}>${show(line)}<//>`;
}

/** The lines of a removed or added part. If one long line replaces another, most of their common start and end is left out. */
function changedLines(part, neighbor) {
  const lines = linesOf(part.value);
  if (part.count !== 1 || neighbor?.count !== 1 || !(neighbor.added || neighbor.removed)) return lines;
  const [[line], [other]] = [lines, linesOf(neighbor.value)];
  const shorter = Math.min(line.length, other.length);
  let [start, end] = [0, 0];
  while (start < shorter && line[start] === other[start]) start++;
  while (start + end < shorter && line.at(-1 - end) === other.at(-1 - end)) end++;
  const [before, after] = [start, end].map(common => (common > 3 * CONTEXT_CHARS ? common - CONTEXT_CHARS : 0));
  return [`${before ? `${line.slice(0, CONTEXT_CHARS)}…` : ''}${line.slice(before, line.length - after)}${after ? '…' : ''}`];
}

/** Each click shows ten times as much. */
function WholeValue({ tag, text, show }) {
  const [factor, setFactor] = useState(1);
  const lines = text.slice(0, Math.min(text.length - 1, factor * FIRST_CHARS)).split('\n', factor * FIRST_LINES);
  const rest = text.length - 1 - lines.join('\n').length;
  return html`
    ${lines.map(line => row(tag, line, show))}
    ${rest > 0 && html`<div class="gap"><button type="button" onClick=${() => setFactor(10 * factor)}>Show more</button>
      ${' '}${count(rest)} more characters are ${tag === 'ins' ? 'added' : 'removed'}.</div>`}`;
}
