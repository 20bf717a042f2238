// Tests the functions of the console that need no page. ConsoleLogicTest runs this file beside a copy of the console's modules.
import assert from 'node:assert/strict';
import { test } from 'node:test';

// api.js reads the session when it is loaded.
globalThis.sessionStorage = { getItem: () => null };
globalThis.crypto ??= (await import('node:crypto')).webcrypto;
const { asText, intersect, parseHex, parseKey, prefixOf, prefixRange, showKey, toHex, utf8 } = await import('./bytes.js');
const { detectLanguage, layoutOf } = await import('./code.js');
const { findMatch } = await import('./folder.js');
const { busiestPrefixes } = await import('./history.js');
const { mayBeSecret } = await import('./kubernetes.js');
const { instance } = await import('./services.js');
const { parseImport } = await import('./transfer.js');
const { indent } = await import('./values.js');

const ALL_BYTES = String.fromCharCode(...Array(256).keys());

test('a key with any bytes is shown so that it cannot pose as another, and is parsed back', () => {
  assert.equal(showKey(utf8('café')), 'café');
  assert.equal(showKey(utf8('a\u202eb\n') + '\xff'), 'a\\xe2\\x80\\xaeb\\x0a\\xff');
  for (const key of [ALL_BYTES, 'a\\x41', utf8('日本/')]) assert.equal(parseKey(showKey(key)), key);
});

test('a binary value is edited as hex, and malformed hex is rejected', () => {
  assert.equal(asText('\0'), null);
  assert.equal(asText('\xff'), null);
  assert.equal(parseHex(toHex(ALL_BYTES)), ALL_BYTES);
  for (const text of ['6', '6g']) assert.throws(() => parseHex(text), /pairs of hexadecimal digits/);
});

test('ranges follow the rules of etcd', () => {
  assert.deepEqual(prefixRange('a\xff'), { key: 'a\xff', end: 'b' });
  assert.deepEqual(prefixRange(''), { key: '\0', end: '\0' });
  assert.equal(prefixOf(prefixRange('a/')), 'a/');
  assert.deepEqual(intersect(prefixRange(''), prefixRange('a/')), prefixRange('a/'));
  assert.equal(intersect(prefixRange('a/'), prefixRange('b/')), null);
});

test('indenting JSON keeps its numbers, and the order and repetitions of its fields', () => {
  assert.equal(indent('{"b":1.10,"a":12345678901234567890,"a":[]}'), '{\n  "b": 1.10,\n  "a": 12345678901234567890,\n  "a": []\n}');
});

test('JSON on one line is edited indented only if it can be stored in its own style again', () => {
  for (const original of ['{"a":"b, c","id":1.10}', '{"a": [{}, 2], "id": 1.10}\n']) {
    const { initial, join } = layoutOf(original);
    assert.match(initial, /^\{\n {2}"a"/);
    assert.equal(join(initial.replace('1.10', '1.107')), original.replace('1.10', '1.107'));
  }
  for (const original of ['{"b":1e3, "a":2,"a":3}', '{"a":1,}', '{\r\n\t"a": 1\r\n}']) assert.deepEqual(layoutOf(original), { initial: original });
});

test('broken JSON counts as JSON, but other text with brackets does not', () => {
  const languages = { '{"a":1,}': 'JSON', '[1, 2': 'JSON', '[section]': 'Text', '{{ template }}': 'Text', '# limits\nreplicas: 3\n': 'YAML' };
  for (const [text, language] of Object.entries(languages)) assert.equal(detectLanguage('key', text), language, text);
});

test('the busiest prefixes are the longest that cover their changes', () => {
  const keys = [...Array(5).fill('/r/leases/nodes/a'), ...Array(3).fill('/r/leases/nodes/b'), '/r/pods/c'];
  assert.deepEqual(busiestPrefixes(keys, ''), [['/r/', 9], ['/r/leases/nodes/', 8], ['/r/leases/nodes/a', 5]]);
  assert.deepEqual(busiestPrefixes(keys, '/r/leases/nodes/'), [['/r/leases/nodes/a', 5], ['/r/leases/nodes/b', 3]]);
});

test('a Kubernetes Secret is recognized before it is decoded', () => {
  assert.ok(mayBeSecret('{"apiVersion":"v1","kind":"Secret","metadata":{}}'));
  assert.ok(mayBeSecret('k8s\0\n\f\n\x02v1\x12\x06Secret'));
  assert.ok(!mayBeSecret('{"apiVersion":"v1","kind":"Pod","metadata":{}}'));
});

test('an instance is passing only with a result of its current check', () => {
  const record = { address: '10.0.0.1:80' };
  const check = { create_revision: '9' };
  const health = (...parts) => instance('web/a', ...parts).health;
  assert.equal(health(record, check, { status: 'passing', mod_revision: '10' }, true), 'passing');
  assert.equal(health(undefined, check, { status: 'critical', mod_revision: '10' }, true), 'critical');
  assert.equal(health(record, check, { status: 'passing', mod_revision: '8' }, true), 'pending');
  assert.equal(health(record, undefined, undefined, true), 'unchecked');
  assert.equal(health(record, undefined, undefined, false), 'unknown');
});

test('an import keeps lease IDs exact and the last value of a key, and refuses a file without values', () => {
  const text = '{"kvs":[{"key":"Yg==","value":"MQ==","lease": 7587883587812566543},{"key":"YQ==","value":"MQ=="},{"key":"YQ=="}]}';
  assert.deepEqual(parseImport(text), [{ key: 'a', value: '', lease: undefined }, { key: 'b', value: '1', lease: '7587883587812566543' }]);
  assert.equal(parseImport('{"kvs":[{"key":"YQ==","value":""}]}').length, 1);
  assert.throws(() => parseImport('{"kvs":[{"key":"YQ==","version":1}]}'), /has no values/);
  assert.deepEqual(parseImport('{"header":{}}'), []);
  assert.throws(() => parseImport('{"kvs":[{"key":""}]}'), /not an export/);
});

test('a match ignores case beyond ASCII, and takes the search literally', () => {
  assert.deepEqual(findMatch('in MÜNCHEN (1)', 'münchen ('), ['in ', 'MÜNCHEN (', '1)']);
  assert.equal(findMatch('abc', 'a.c'), null);
});
