// Formats the gateway's numbers, which are strings if they have 64 bits, and missing if they are 0.

export const count = (number = 0) => Number(number).toLocaleString('en-US');

export const plural = (number = 0, noun) => `${count(number)} ${noun}${Number(number) === 1 ? '' : 's'}`;

export const decimal = (number = 0) => number.toLocaleString('en-US', { maximumFractionDigits: number < 1 ? 2 : number < 100 ? 1 : 0 });

export const millis = (seconds = 0) => (seconds < 1 ? `${decimal(1000 * seconds)} ms` : `${decimal(seconds)} s`);

/** In powers of 1000, like actdctl. */
export function size(bytes = 0) {
  const power = Math.max(0, Math.min(4, Math.floor(Math.log10(Number(bytes)) / 3)));
  return `${decimal(Number(bytes) / 1000 ** power)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`;
}

export function duration(seconds = 0) {
  const [minutes, hours, days] = [60, 3600, 86400].map(unit => Math.floor(seconds / unit));
  if (days) return `${days} d ${hours % 24} h`;
  if (hours) return `${hours} h ${minutes % 60} min`;
  return minutes ? `${minutes} min${seconds % 60 ? ` ${seconds % 60} s` : ''}` : `${seconds} s`;
}

/** The local time as 2026-12-19T10:42:07. */
export function localTime(unixMillis) {
  const date = new Date(Number(unixMillis));
  return Number.isNaN(+date) ? '' : new Date(date - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19);
}

export const time = unixMillis => localTime(unixMillis).replace('T', ' ');

/** A member ID or a lease ID, as actdctl prints it. */
export const hexId = (id = 0) => BigInt(id).toString(16);
