// Has the member decode values, and turn Kubernetes objects into YAML. The values of a page share requests.
import { html, useMemo, useState } from './lib/preact.js';
import { call } from './api.js';
import { asText, fromBase64 } from './bytes.js';
import { useQuery } from './components.js';

const MAX_BATCH_VALUES = 100;
const MAX_BATCH_BYTES = 256 << 10;
const FINGERPRINT_KEY = btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(16))));

/** The test of KubernetesDecoder. Such a value may be a Secret. */
export const mayBeKubernetes = bytes =>
  /^k8s(\0|:enc:)/.test(bytes) || (/^(\{|\xd9\xd9\xf7)/.test(bytes) && ['apiVersion', 'kind', 'metadata'].every(word => bytes.includes(word)));

export const mayBeSecret = bytes => mayBeKubernetes(bytes) && /(\x12\x06|kind[^]{1,8})Secret/.test(bytes);

/** The values without a response, oldest first. One request is in flight at a time. */
const waiting = [];

/** Returns the DecodedValue of { key, bytes, revision }, of which only the bytes are required. */
export function decodeLater({ options, ...value }) {
  return new Promise((resolve, reject) => {
    if (waiting.push({ ...value, options: JSON.stringify(options), resolve, reject }) === 1) setTimeout(sendWaiting);
  });
}

const decode = (bytes, revision, options, signal) => (mayBeKubernetes(bytes) ? decodeLater({ bytes, revision, options, signal }) : {});

async function sendWaiting() {
  while (waiting.length) {
    const [{ options, signal }] = waiting;
    if (signal?.aborted) {
      waiting.shift().reject(signal.reason);
      continue;
    }
    let total = 0;
    const end = waiting.findIndex((next, i) => ((total += next.bytes.length) > MAX_BATCH_BYTES && i > 0) || i === MAX_BATCH_VALUES || next.options !== options);
    const kvs = waiting.slice(0, end < 0 ? undefined : end).map(({ key = '', bytes, revision }) => ({ key: btoa(key), value: btoa(bytes), mod_revision: revision }));
    try {
      const { values } = await call('actd/decode', { kvs, options: JSON.parse(options) });
      for (const value of values) waiting.shift().resolve({ ...value, yaml: asText(fromBase64(value.yaml)) });
    } catch (error) {
      for (const { reject } of waiting.splice(0, kvs.length)) reject(error);
    }
  }
}

/** Returns { kind, name, yaml } for a value that mayBeKubernetes, with a Secret hidden. The kind is undefined if it is no object after all. */
export async function identify(bytes, revision) {
  const { summary, yaml } = await decode(bytes, revision, {}).catch(error => undecoded(bytes, error));
  const [, kind = summary, name] = summary?.match(/^\S*v\d\S* (\S+) ?(.*)/) ?? [];
  return { kind, name, yaml };
}

/** Stands in for a DecodedValue if the call has failed. */
const undecoded = (bytes, error) => ({ summary: 'Not decoded', problem: error.message, failed: true, secret: mayBeSecret(bytes) });

/**
 * Decodes one value with its mod revision, or the two of a diff. Returns { query, stale, toggles }.
 * The query's data has a DecodedValue for each value, with its `bytes` and whether those must stay `hidden`.
 * It is stale while it is that of earlier values. Other values hide a Secret again.
 */
export function useDecoded(values, revision) {
  const inputs = useMemo(() => values, values);
  const [revealed, reveal] = useState(null);
  const [managedFields, setManagedFields] = useState(false);
  const secrets = revealed === inputs;
  const options = { show_secrets: secrets, show_managed_fields: managedFields, fingerprint_key: values.length > 1 ? FINGERPRINT_KEY : undefined };
  const query = useQuery(async signal => {
    const decoded = await Promise.all(values.map(bytes => decode(bytes, revision, options, signal)))
      .catch(error => values.map(bytes => undecoded(bytes, error)));
    return decoded.map((value, i) => ({ ...value, bytes: values[i], hidden: value.secret && !secrets }));
  }, [inputs, revision, secrets, managedFields]);
  const toggle = (label, checked, set) =>
    html`<label class="inline"><input type="checkbox" checked=${checked} onChange=${() => set(!checked)} />${label}</label>`;
  const toggles = html`
    ${query.data?.[0].failed && html`<button type="button" onClick=${query.retry}>Try again</button>`}
    ${query.data?.some(({ secret }) => secret) && toggle('Show Secret', secrets, on => reveal(on ? inputs : null))}
    ${query.data?.some(({ yaml }) => yaml) && toggle('Managed fields', managedFields, setManagedFields)}`;
  return { query, toggles, stale: query.data?.some(({ bytes }, i) => bytes !== values[i]) };
}

/** The keys that enclose a line of YAML, such as spec.template.spec.containers. */
export function pathOf(lines, index) {
  const depthOf = line => line.match(/^[ -]*/)[0].length;
  const path = [];
  for (let i = index - 1, depth = depthOf(lines[index]); i >= 0 && depth > 0; i--) {
    if (!lines[i] || depthOf(lines[i]) >= depth) continue;
    depth = depthOf(lines[i]);
    path.unshift(lines[i].slice(depth).replace(/:( .*)?$/, ''));
  }
  return path.join('.');
}
