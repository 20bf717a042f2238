// Shows values and the differences between them: JSON, text, Kubernetes objects and binary data.
import { html, useMemo } from './lib/preact.js';
import { diffLines } from './lib/diff.js';
import { asText, toHex } from './bytes.js';
import { Loaded } from './components.js';
import { plural, size } from './format.js';
import { mayBeKubernetes, pathOf, useDecoded } from './kubernetes.js';

const MAX_SHOWN_BYTES = 65_536;
const MAX_DIFF_EDITS = 400;
const MAX_DIFF_LINES = 40;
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

/** The value as text in a format of describe(), cut off if it is long. */
function asFormat(bytes, format) {
  const text = format === 'Binary' ? hexDump(bytes.slice(0, MAX_SHOWN_BYTES)) : format === 'JSON' ? indent(asText(bytes)) : asText(bytes);
  const limit = format === 'Binary' ? Infinity : MAX_SHOWN_BYTES;
  const cut = format === 'Binary' ? bytes.length > MAX_SHOWN_BYTES : text.length > limit;
  return cut ? `${text.slice(0, limit)}\n… the rest of ${size(bytes.length)} is not shown` : text;
}

function highlight(json) {
  return json.split(/("(?:[^"\\]|\\.)*":?|-?\d[\d.eE+-]*|true|false|null)/).map((part, i) =>
    i % 2 ? html`<span class=${part.endsWith(':') ? 'name' : part[0] === '"' ? 'string' : 'literal'}>${part}</span>` : part);
}

export function Value({ bytes, format }) {
  return useMemo(() => {
    if (!bytes) return html`<pre class="value muted">The value is empty.</pre>`;
    const text = asFormat(bytes, format);
    return html`<pre class="value" tabindex="0">${format === 'JSON' ? highlight(text) : text}</pre>`;
  }, [bytes, format]);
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
    return diffOf([{ bytes: before }, { bytes: after }]) ?? remark('The values differ in white space, or in a part that is not shown.');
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
  const [old, now] = values.map(({ bytes, yaml, hidden }) => yaml || (hidden ? '<hidden>\n' : bytes && asFormat(bytes, describe(bytes).format) + '\n'));
  if (old === now) return null;
  const parts = diffLines(old, now, { maxEditLength: MAX_DIFF_EDITS }) ?? [{ removed: true, value: old }, { added: true, value: now }];
  const yamlLines = values[1].yaml && now.split('\n');
  const show = values.some(({ yaml }) => yaml) ? highlightYaml : line => line;
  let end = 0;
  return html`<pre class="diff">${parts.map((part, i) => {
    const last = i === parts.length - 1;
    if (!part.removed) end += part.count;
    const path = yamlLines && !last && !part.added && !part.removed && pathOf(yamlLines, Math.max(0, end - CONTEXT_LINES));
    return diffPart(part, i === 0, last, path, show);
  })}</pre>`;
}

function diffPart({ added, removed, value }, first, last, path, show) {
  const lines = value.split('\n').slice(0, -1);
  const hangingIndent = line => ({ '--indent': `${Math.min(line.match(/^[ -]*/)[0].length + 2, MAX_HANGING_INDENT)}ch` });
  const row = line => html`<${added ? 'ins' : removed ? 'del' : 'div'} style=${hangingIndent(line)}>${show(line)}<//>`;
  const [head, tail] = added || removed ? [MAX_DIFF_LINES, 0] : [first ? 0 : CONTEXT_LINES, last ? 0 : CONTEXT_LINES];
  const hidden = lines.length - head - tail;
  if (hidden <= 2) return lines.map(row);
  const gap = html`<div class="gap">${plural(hidden, added ? 'more added line' : removed ? 'more removed line' : 'unchanged line')}${path ? `, then in ${path}` : ''}</div>`;
  return [...lines.slice(0, head).map(row), gap, ...lines.slice(head + hidden).map(row)];
}
