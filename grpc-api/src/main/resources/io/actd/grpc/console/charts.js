// The last hour of all members.
import { html, useEffect, useMemo, useRef, useState } from './lib/preact.js';
import uPlot from './lib/uplot.js';
import { state } from './api.js';
import { count, decimal, duration, millis, plural, size } from './format.js';

const STEP_SECONDS = 10;

/** A canvas does not resolve light-dark(), so these suit both themes. */
const color = index => `hsl(${(224 + 137.5 * index) % 360} 65% 55%)`;
const clock = seconds => new Date(seconds * 1000).toLocaleTimeString('en-GB');
const rate = value => `${decimal(value)}/s`;
const field = name => sample => Number(sample[name] ?? 0);
const age = (title, name) => ({ title, format: duration, whole: true, combine: Math.min, value: sample => Number(sample[name]) });
const TOTAL = { combine: (...values) => values.reduce((a, b) => a + b), note: () => 'in total' };
const HIGHEST = { combine: Math.max, note: () => 'highest member' };

/** A value of NaN leaves a gap. */
const CHARTS = [
  { ...TOTAL, title: 'Requests', format: rate, value: field('requests_per_second') },
  { ...HIGHEST, title: 'p99 latency', format: millis, value: sample => Number(sample.p99_seconds) },
  { ...TOTAL, title: 'Rejected requests', format: rate, value: field('rejections_per_second') },
  { ...HIGHEST, title: 'Mean fsync time', format: millis, value: sample => sample.fsync_seconds / sample.fsyncs },
  { ...TOTAL, title: 'Watchers', format: count, whole: true, value: field('watchers') },
  { ...TOTAL, title: 'Connections', format: count, whole: true, value: field('connections') },
  { ...HIGHEST, title: 'Heap in use', format: size, value: field('heap_bytes') },
  { ...HIGHEST, title: 'Database size', format: size, value: field('db_size'),
    note: ({ db_size_quota, keys }) => `${db_size_quota ? `of ${size(db_size_quota)}, ` : ''}${plural(keys, 'key')}` },
];
const BACKUP = age('Age of the last backup', 'backup_age_seconds');
const DOWNLOAD = age('Age of the last snapshot download', 'download_age_seconds');

/** `members` are { id, name }, and `now` is in seconds on the clock of the samples. */
export function Charts({ members, samples, now }) {
  const has = name => samples.some(sample => name in sample);
  const backup = has('download_age_seconds') && !has('backup_age_seconds') ? DOWNLOAD : BACKUP;
  const ids = members.map(({ id }) => id).join();
  return html`
    <header>
      <h2 class="section">The last hour</h2>
      <p class="legend muted">${members.map(({ name }, i) => html`<span><i class="dot" style=${{ background: color(i) }} />${name}</span>`)}</p>
    </header>
    <div class="charts">${[...CHARTS, backup].map(chart => html`
      <${Chart} key=${chart.title + ids} ...${chart} members=${members} samples=${samples} now=${now} />`)}</div>`;
}

/** Returns the times, and each member's values at them. Members sample at different moments, so one missing step is no gap. */
function align(members, samples, value, now) {
  const stepOf = ({ unix_millis }) => Math.floor(Math.min(now, unix_millis / 1000) / STEP_SECONDS);
  const last = Math.floor(now / STEP_SECONDS);
  const first = samples.reduce((min, sample) => Math.min(min, stepOf(sample)), last - 6);
  const times = Array.from({ length: last - first + 1 }, (_, i) => (first + i) * STEP_SECONDS);
  const rows = new Map(members.map(({ id }) => [id, []]));
  for (const sample of samples) {
    const row = rows.get(sample.member_id);
    if (row) row[stepOf(sample) - first] = value(sample);
  }
  return [times, ...[...rows.values()].map(row => times.map((_, i) => row[i] ?? row[i - 1]).map(y => (Number.isFinite(y) ? y : null)))];
}

function Chart({ title, format, value, combine, note, whole, members, samples, now }) {
  const element = useRef();
  const plot = useRef();
  const [pointed, setPointed] = useState(null);
  const data = useMemo(() => align(members, samples, value, now), [samples]);
  useEffect(() => {
    plot.current = new uPlot(options(format, whole, members, setPointed), data, element.current);
    const observer = new ResizeObserver(([{ contentRect: { width, height } }]) => width && plot.current.setSize({ width, height }));
    observer.observe(element.current);
    return () => {
      observer.disconnect();
      plot.current.destroy();
    };
  }, []);
  useEffect(() => plot.current.setData(data), [data]);
  const [times, ...rows] = data;
  const values = rows.map(row => row.at(pointed ?? -1)).filter(Number.isFinite);
  const remark = pointed !== null ? `at ${clock(times[pointed])}` : values.length ? note?.(state.status) : 'none reported';
  return html`<section class="card chart">
    <h2>${title}</h2>
    <p><b>${values.length ? format(combine(...values)) : '–'}</b> <span class="muted">${remark}</span></p>
    <div ref=${element} role="img" aria-label="Chart: ${title}" />
  </section>`;
}

function options(format, whole, members, onPoint) {
  const style = name => () => getComputedStyle(document.documentElement).getPropertyValue(name);
  const axis = { stroke: style('--chart-text'), font: '11px system-ui, sans-serif', ticks: { show: false } };
  // A value between two gaps has no line.
  const isolated = ({ data }, series) => data[series].flatMap((y, i, row) => (y !== null && (row[i - 1] ?? row[i + 1] ?? null) === null ? [i] : []));
  return {
    width: 300,
    height: 120,
    padding: [8, 12, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'overview' } },
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
    scales: { y: { range: (_, min, max) => [0, Math.max(whole ? 2 : 0, max * 1.2) || 1] } },
    axes: [
      { ...axis, size: 24, space: 90, grid: { show: false }, values: (_, ticks) => ticks.map(clock) },
      { ...axis, size: 72, space: 28, grid: { stroke: style('--chart-grid'), width: 1 }, values: (_, ticks) => ticks.map(tick => (whole && tick % 1 ? '' : format(tick))) },
    ],
    series: [{}, ...members.map((_, i) => ({ stroke: color(i), width: 1.5, points: { show: false, filter: isolated, size: 4, fill: color(i) } }))],
  };
}
