// Shows values and the differences between them: JSON, text, Kubernetes objects and binary data.
import { html, useMemo } from './lib/preact.js';
import { diffLines } from './lib/diff.js';
import { asText, showKey, toHex } from './bytes.js';
import { plural, size } from './format.js';

const MAX_SHOWN_BYTES = 65_536;
const MAX_DIFF_EDITS = 400;
const MAX_DIFF_LINES = 40;
const CONTEXT_LINES = 2;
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

function hexDump(bytes) {
  return (bytes.match(/[^]{1,16}/g) ?? [])
    .map((line, i) => `${(i * 16).toString(16).padStart(6, '0')}  ${toHex(line).padEnd(47)}  ${line.replace(/[^ -~]/g, '.')}`)
    .join('\n');
}

/** The length-delimited fields of a protobuf message by number, up to the first field of another type. */
function protobufFields(bytes = '') {
  const fields = {};
  let at = 0;
  function varint() {
    let number = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = bytes.charCodeAt(at++);
      number += (byte & 127) * scale;
      if (!(byte & 128)) return number;
    }
  }
  for (let tag = varint(); tag % 8 === 2; tag = varint()) {
    const length = varint();
    if (!(length <= bytes.length - at)) break; // also if it is not a number
    fields[tag >> 3] = bytes.slice(at, (at += length));
  }
  return fields;
}

/** Kubernetes stores custom resources as JSON, and other objects as "k8s\0" and a runtime.Unknown message. */
function kubernetesObject(bytes, json) {
  if (typeof json?.kind === 'string' && typeof json.apiVersion === 'string') return `${json.apiVersion} ${json.kind}`;
  if (bytes.startsWith('k8s:enc:')) return 'encrypted';
  if (!bytes.startsWith('k8s\0')) return null;
  const { 1: type, 2: object } = protobufFields(bytes.slice(4));
  const { 1: apiVersion = '', 2: kind = '' } = protobufFields(type);
  const { 1: name, 3: namespace } = protobufFields(protobufFields(object)[1]);
  return showKey(`${apiVersion} ${kind} ${[namespace, name].filter(Boolean).join('/')}`.trim().slice(0, 400));
}

/** Returns { format, kubernetes }: JSON, Text or Binary, and what Kubernetes object the value is, if any. */
export function describe(bytes) {
  const json = parseJson(bytes);
  return { format: json ? 'JSON' : asText(bytes) === null ? 'Binary' : 'Text', kubernetes: kubernetesObject(bytes, json) };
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

/** The changed lines with some context. A missing value is that of a key that does not exist. */
export function Diff({ before = '', after = '' }) {
  return useMemo(() => {
    if (before === after) return before ? html`<pre class="diff"><div class="gap">The value is the same.</div></pre>` : null;
    const [old, now] = [before, after].map(bytes => bytes && asFormat(bytes, describe(bytes).format) + '\n');
    if (old === now) return html`<pre class="diff"><div class="gap">The values differ in white space, or in a part that is not shown.</div></pre>`;
    const parts = diffLines(old, now, { maxEditLength: MAX_DIFF_EDITS }) ?? [{ removed: true, value: old }, { added: true, value: now }];
    return html`<pre class="diff">${parts.map((part, i) => diffPart(part, i === 0, i === parts.length - 1))}</pre>`;
  }, [before, after]);
}

function diffPart({ added, removed, value }, first, last) {
  const lines = value.split('\n').slice(0, -1);
  const row = line => (added ? html`<ins>${line}</ins>` : removed ? html`<del>${line}</del>` : html`<div>${line}</div>`);
  const [head, tail] = added || removed ? [MAX_DIFF_LINES, 0] : [first ? 0 : CONTEXT_LINES, last ? 0 : CONTEXT_LINES];
  const hidden = lines.length - head - tail;
  if (hidden <= 1) return lines.map(row);
  const gap = html`<div class="gap">${plural(hidden, added ? 'more added line' : removed ? 'more removed line' : 'unchanged line')}</div>`;
  return [...lines.slice(0, head).map(row), gap, ...lines.slice(head + hidden).map(row)];
}
