// The last hour of all members.
import { html, useEffect, useMemo, useRef, useState } from './lib/preact.js';
import uPlot from './lib/uplot.js';
import { state } from './api.js';
import { count, decimal, duration, millis, plural, size } from './format.js';

const STEP_SECONDS = 10;
/** The time that a sample may take to arrive. */
const DELAY_SECONDS = 2;
const MAX_LISTED_MEMBERS = 3;

/** A canvas does not resolve light-dark(), so these suit both themes. */
const color = index => ['#5680f0', '#14a89a', '#c964cf', '#d9695f', '#7a9a2e'][index] ?? `hsl(${(137.5 * index) % 360} 55% 55%)`;
const Dot = ({ index }) => html`<i class="dot" style=${{ background: color(index) }} />`;
const clock = seconds => new Date(seconds * 1000).toLocaleTimeString('en-GB');
const rate = value => `${decimal(value)}/s`;
const field = name => sample => Number(sample[name] ?? 0);
const AGE_TICKS = [1, 5, 10, 20, 60, 120, 300, 600, 1200, ...[1, 2, 6, 12, 24, 48, 240, 2400, 24_000].map(hours => hours * 3600)];
const age = (title, name) => ({ title, format: duration, whole: true, incrs: AGE_TICKS, combine: Math.min, value: sample => Number(sample[name]) });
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
export function Charts({ members, samples, events = [], now }) {
  const has = name => samples.some(sample => name in sample);
  const backup = has('download_age_seconds') && !has('backup_age_seconds') ? DOWNLOAD : BACKUP;
  const marks = events.filter(({ kind, failure }) => failure || kind === 'ELECTION').map(({ unix_millis }) => unix_millis / 1000);
  const ids = members.map(({ id }) => id).join();
  return html`
    <header>
      <h2 class="section">The last hour</h2>
      <p class="legend muted">
        ${members.map(({ name }, i) => html`<span><${Dot} index=${i} />${name}</span>`)}
        <span><i class="mark" />Election or failure</span>
      </p>
    </header>
    <div class="charts">${[...CHARTS, backup].map(chart => html`
      <${Chart} key=${chart.title + ids} ...${chart} members=${members} samples=${samples} marks=${marks} now=${now} />`)}</div>`;
}

/** Returns the times, and each member's values at them. Members sample at different moments, so one missing step is no gap. */
function align(members, samples, value, now) {
  const last = Math.floor((now - DELAY_SECONDS) / STEP_SECONDS);
  const stepOf = ({ unix_millis }) => Math.min(last, Math.floor(unix_millis / 1000 / STEP_SECONDS));
  const first = samples.reduce((min, sample) => Math.min(min, stepOf(sample)), last - 6);
  const times = Array.from({ length: last - first + 1 }, (_, i) => (first + i) * STEP_SECONDS);
  const rows = new Map(members.map(({ id }) => [id, []]));
  for (const sample of samples) {
    const row = rows.get(sample.member_id);
    if (row) row[stepOf(sample) - first] = value(sample);
  }
  return [times, ...[...rows.values()].map(row => times.map((_, i) => row[i] ?? row[i - 1]).map(y => (Number.isFinite(y) ? y : null)))];
}

function Chart({ title, format, value, combine, note, whole, incrs, members, samples, marks, now }) {
  const element = useRef();
  const plot = useRef();
  const latestMarks = useRef();
  latestMarks.current = marks;
  const [pointed, setPointed] = useState(null);
  const data = useMemo(() => align(members, samples, value, now), [samples]);
  useEffect(() => {
    plot.current = new uPlot(options({ format, whole, incrs }, members, setPointed, drawn => drawMarks(drawn, latestMarks.current)), data, element.current);
    const observer = new ResizeObserver(([{ contentRect: { width, height } }]) => width && plot.current.setSize({ width, height }));
    observer.observe(element.current);
    return () => {
      observer.disconnect();
      plot.current.destroy();
    };
  }, []);
  useEffect(() => plot.current.setData(data), [data]);
  const [times, ...rows] = data;
  const points = rows.map((row, index) => ({ index, y: row.at(pointed ?? -1) })).filter(({ y }) => Number.isFinite(y));
  const values = points.map(({ y }) => y);
  const highest = points.toSorted((a, b) => b.y - a.y).slice(0, MAX_LISTED_MEMBERS).sort((a, b) => a.index - b.index);
  const remark = pointed !== null ? `at ${clock(times[pointed])}` : values.length ? note?.(state.status) : 'none reported';
  return html`<section class="card chart">
    <h2>${title}</h2>
    <p><b>${values.length ? format(combine(...values)) : '–'}</b> <span class="muted">${remark}</span></p>
    <div ref=${element} role="img" aria-label="Chart: ${title}" />
    ${members.length > 1 && html`<p class="values muted">${highest.map(({ index, y }) => html`
      <span title=${members[index].name}><${Dot} index=${index} /><span>${members[index].name}</span><strong>${format(y)}</strong></span>`)}</p>`}
  </section>`;
}

const style = name => () => getComputedStyle(document.documentElement).getPropertyValue(name);

/** Draws a vertical line at each time. */
function drawMarks(plot, times) {
  const { ctx, bbox, scales: { x } } = plot;
  ctx.save();
  ctx.strokeStyle = style('--chart-mark')();
  ctx.lineWidth = devicePixelRatio;
  ctx.setLineDash([3 * devicePixelRatio]);
  ctx.beginPath();
  for (const time of times.filter(each => each >= x.min)) {
    const left = plot.valToPos(Math.min(time, x.max), 'x', true);
    ctx.moveTo(left, bbox.top);
    ctx.lineTo(left, bbox.top + bbox.height);
  }
  ctx.stroke();
  ctx.restore();
}

function options({ format, whole, incrs }, members, onPoint, onDraw) {
  const axis = { stroke: style('--chart-text'), font: '11px system-ui, sans-serif', ticks: { show: false } };
  // A value between two gaps has no line.
  const isolated = ({ data }, series) => data[series].flatMap((y, i, row) => (y !== null && (row[i - 1] ?? row[i + 1] ?? null) === null ? [i] : []));
  return {
    width: 300,
    height: 120,
    padding: [8, 18, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: 'overview' } },
    hooks: { draw: [onDraw], setCursor: [({ cursor }) => onPoint(cursor.idx ?? null)] },
    scales: { y: { range: (_, min, max) => [0, Math.max(whole ? 2 : 0, max * 1.2) || 1] } },
    axes: [
      { ...axis, size: 24, space: 50, incrs: [60, 120, 300, 600, 900, 1800], grid: { show: false }, values: (_, ticks) => ticks.map(tick => clock(tick).slice(0, 5)) },
      { ...axis, incrs, size: 72, space: 20, grid: { stroke: style('--chart-grid'), width: 1 }, values: (_, ticks) => ticks.map(tick => (whole && tick % 1 ? '' : format(tick))) },
    ],
    series: [{}, ...members.map((_, i) => ({ stroke: color(i), width: 1.5, points: { show: false, filter: isolated, size: 4, fill: color(i) } }))],
  };
}
