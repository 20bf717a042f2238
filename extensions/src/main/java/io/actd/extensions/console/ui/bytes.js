// Keys and values are "byte strings": strings with one character from 0 to 255 per byte, as atob() returns them.
// They compare in the store's order.

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const hexByte = byte => byte.charCodeAt(0).toString(16).padStart(2, '0');

/** Decodes a bytes field of the JSON gateway, which omits empty ones. */
export const fromBase64 = (field = '') => atob(field);

export const utf8 = text => Array.from(new TextEncoder().encode(text), byte => String.fromCharCode(byte)).join('');

/** Returns null unless the bytes are UTF-8 without control characters other than tabs and line ends. */
export function asText(bytes) {
  if (/[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]/.test(bytes)) return null;
  if (!/[\x80-\xff]/.test(bytes)) return bytes;
  try {
    return decoder.decode(Uint8Array.from(bytes, byte => byte.charCodeAt(0)));
  } catch {
    return null;
  }
}

/** Writes invalid and invisible characters as \xNN, so that a key cannot pose as another. parseKey() is the inverse. */
export function showKey(bytes) {
  return bytes.replace(/\\(?=x[0-9a-f]{2})|[\xc2-\xf4][\x80-\xbf]{1,3}|[^ -~]/g, part => {
    const text = part.length > 1 ? asText(part) : null;
    return text !== null && !/\p{C}/u.test(text) ? text : Array.from(part, byte => '\\x' + hexByte(byte)).join('');
  });
}

export const parseKey = text => utf8(text).replace(/\\x([0-9a-f]{2})/g, (_, hex) => String.fromCharCode(parseInt(hex, 16)));

/** 16 bytes per line. */
export const toHex = bytes => (bytes.match(/[^]{1,16}/g) ?? []).map(line => Array.from(line, hexByte).join(' ')).join('\n');

export function parseHex(text) {
  const digits = text.replace(/\s/g, '');
  if (digits.length % 2 || /[^0-9a-f]/i.test(digits)) throw new Error('The value must be pairs of hexadecimal digits.');
  return digits.replace(/../g, hex => String.fromCharCode(parseInt(hex, 16)));
}

export const folderOf = path => path.slice(0, path.lastIndexOf('/') + 1);

// A range is { key, end }, as in etcd: an empty end means one key, and "\0" means no upper bound.

export const keyRange = key => ({ key, end: '' });

export function prefixRange(prefix) {
  const stem = prefix.replace(/\xff+$/, '');
  const end = stem ? stem.slice(0, -1) + String.fromCharCode(stem.charCodeAt(stem.length - 1) + 1) : '\0';
  return { key: prefix || '\0', end };
}

/** Returns the prefix that the range covers exactly, or null. */
export function prefixOf({ key, end }) {
  if (end === '\0' && key <= '\0') return '';
  return end === prefixRange(key).end ? key : null;
}

export const contains = ({ key, end }, other) => (end ? other >= key && (end === '\0' || other < end) : other === key);

/** Returns null if the ranges have no key in common. */
export function intersect(a, b) {
  const key = a.key > b.key ? a.key : b.key;
  if (!contains(a, key) || !contains(b, key)) return null;
  return { key, end: [a.end, b.end].filter(end => end !== '\0').sort()[0] ?? '\0' };
}

/** The fields of a request. */
export const rangeFields = ({ key, end }) => ({ key: btoa(key), range_end: btoa(end) });
