// Is the cluster healthy, and who leads?
import { html, useEffect, useRef } from './lib/preact.js';
import uPlot from './lib/uplot.js';
import { state } from './api.js';
import { Badge, Card, Icon, PageHeader, Table } from './components.js';
import { count, decimal, duration, hexId, plural, size, time } from './format.js';

const ALARMS = {
  NOSPACE: 'is out of space, so the cluster rejects writes that need more.',
  CORRUPT: 'has data that differs from the other members.',
};

export const memberName = (status, id) => status.members.find(({ member }) => member.ID === id)?.member.name || hexId(id);

/** Returns what is wrong with a member; empty if it is healthy. */
const conditions = ({ managed }, { member, reachable, stopping, problem }) =>
  [!reachable && 'Unreachable', stopping && 'Stopping', managed?.drained?.includes(member.name) && 'Draining', problem].filter(Boolean);

/** Returns the tone and the sentence that sum up a ClusterStatus. */
export function health(status) {
  const voters = status.members.filter(({ member }) => !member.isLearner);
  const up = voters.filter(({ reachable }) => reachable).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const reachable = `${up} of ${plural(voters.length, 'voting member')} ${up === 1 ? 'is' : 'are'} reachable`;
  if (!status.leader || up < quorum) {
    return { tone: 'bad', sentence: `${up < quorum ? 'No quorum' : 'No leader'}: ${reachable}, and a leader needs ${quorum}.` };
  }
  const degraded = status.members.some(each => conditions(status, each).length) || voters.length < status.managed?.settings.voters;
  const [tone, word] = status.alarms ? ['bad', 'Alarm'] : degraded ? ['warn', 'Degraded'] : ['good', 'Healthy'];
  const spare = voters.filter(({ reachable, stopping }) => reachable && !stopping).length - quorum;
  const noun = status.managed ? 'voter' : 'member';
  const margin = spare > 0 ? `${plural(spare, noun)} may still fail` : `no ${noun} may fail`;
  const absent = status.members.filter(({ member, reachable }) => member.isLearner && !reachable).length;
  const others = absent ? ` ${plural(absent, status.managed ? 'replica' : 'learner')} ${absent === 1 ? 'is' : 'are'} unreachable.` : '';
  return { tone, sentence: `${word}: ${memberName(status, status.leader)} leads, ${reachable}, and ${margin}.${others}` };
}

/** The increase of a counter between two samples; NaN if the member has restarted. */
function delta(field, now, before) {
  const increase = (now[field] ?? 0) - (before[field] ?? 0);
  return increase < 0 ? NaN : increase;
}

const meanMillis = (sum, counter) => (now, before) => (1000 * delta(sum, now, before)) / delta(counter, now, before);
const millis = value => `${decimal(value)} ms`;

const CHARTS = [
  { title: 'Requests', format: rate => `${decimal(rate)}/s`, value: (now, before) => delta('requests', now, before) / (now.seconds - before.seconds) },
  { title: 'Mean latency', format: millis, value: meanMillis('request_seconds', 'requests') },
  { title: 'Mean fsync time', format: millis, value: meanMillis('fsync_seconds', 'fsyncs') },
  { title: 'Database size', format: size, value: now => Number(now.db_size ?? 0), note: ({ db_size_quota }) => db_size_quota > 0 && `of ${size(db_size_quota)}` },
  { title: 'Keys', format: count, whole: true, value: now => Number(now.keys ?? 0), note: ({ header }) => `at revision ${count(header.revision)}` },
  { title: 'Elections', format: count, whole: true, value: now => Number(now.leader_changes ?? 0), note: ({ header }) => `since the start, now in term ${count(header.raft_term)}` },
];

export function Overview() {
  const { status, statusError, samples } = state;
  const self = memberName(status, status.header.member_id);
  const { tone, sentence } = statusError ? { tone: 'warn', sentence: `Unknown: ${self} does not report its status.` } : health(status);
  return html`
    <${PageHeader} title="Overview"><span class="muted">Cluster <span class="mono">${hexId(status.header.cluster_id)}</span></span><//>
    <p id="health" class="card health ${tone}" role="status"><${Icon} name=${tone} />${sentence}</p>
    ${status.alarms?.map(({ memberID, alarm }) => html`
      <p class="notice bad"><b>${alarm}</b> ${memberName(status, memberID)} ${ALARMS[alarm]}</p>`)}
    ${status.managed?.settings.paused && html`
      <p id="paused" class="notice warn"><b>Paused</b> Failed voters are not replaced until you run <span class="mono">actdctl cluster resume</span>.</p>`}
    <${Members} status=${status} />
    ${status.managed && html`<${Changes} ...${status.managed} />`}
    <h2 class="section">Member ${self}, since you opened the console</h2>
    <div class="charts">${CHARTS.map(chart => html`<${Chart} ...${chart} samples=${samples} />`)}</div>`;
}

function Members({ status }) {
  const newest = Math.max(...status.members.map(({ applied_index = 0 }) => applied_index));
  const members = [...status.members].sort((a, b) => (a.member.name ?? '').localeCompare(b.member.name ?? '', 'en', { numeric: true }));
  const zoned = members.some(({ zone }) => zone);
  const [voter, learner] = status.managed ? ['Voter', 'Replica'] : ['Follower', 'Learner'];
  const row = ({ member, reachable, version, applied_index, zone }, problems) => html`<tr>
    <td><b>${member.name ?? 'not started'}</b> ${member.ID === status.header.member_id && html`<span class="muted">this one</span>`}</td>
    <td>${member.ID === status.leader ? html`<${Badge} tone="accent">Leader<//>` : html`<${Badge}>${member.isLearner ? learner : voter}<//>`}</td>
    ${zoned && html`<td>${zone ?? '–'}</td>`}
    <td><i class="dot ${!reachable ? 'bad' : problems ? 'warn' : 'good'}" />${problems || 'Reachable'}</td>
    <td class="number" title="Log entries not yet applied">${applied_index ? count(newest - applied_index) : '–'}</td>
    <td>${version ?? '–'}</td>
    <td class="mono muted">${hexId(member.ID)}</td>
    <td class="mono muted">${member.clientURLs?.join(', ')}</td>
  </tr>`;
  return html`<${Card} id="members">
    <${Table} columns=${['Member', 'Role', ...(zoned ? ['Zone'] : []), 'State', '#Lag', 'Version', 'ID', 'Client URLs']}>
      ${members.map(each => row(each, conditions(status, each).join(', ')))}
    <//>
  <//>`;
}

function Changes({ settings: { voters, leader_zone, voter_grace_millis, replica_grace_millis }, events = [] }) {
  const summary = `The leader keeps ${voters} voters${leader_zone ? ` and prefers to be in zone ${leader_zone}` : ''}.
    It replaces a silent voter after ${duration(voter_grace_millis / 1000)}, and removes a silent replica after ${duration(replica_grace_millis / 1000)}.`;
  return html`
    <h2 class="section">Membership changes</h2>
    <p id="membership-settings" class="muted">${summary}</p>
    <${Card} id="membership-changes" tabindex="0">
      <${Table} columns=${['Time', 'Change', 'Member', 'Reason']}>
        ${events.toReversed().map(({ unix_millis, action = 'CONFIGURE', name, reason }) => html`<tr>
          <td class="muted">${time(unix_millis)}</td>
          <td><${Badge}>${action.toLowerCase().replace('_', ' ')}<//></td>
          <td><b>${name}</b></td>
          <td>${reason}</td>
        </tr>`)}
      <//>
    <//>`;
}

function Chart({ title, format, value, note, whole, samples }) {
  const element = useRef();
  const plot = useRef();
  const values = samples.map((now, i) => value(now, samples[i - 1] ?? now)).map(number => (Number.isFinite(number) ? number : null));
  const latest = values.findLast(number => number !== null);
  useEffect(() => {
    plot.current = new uPlot(chartOptions(format, whole), [[], []], element.current);
    const observer = new ResizeObserver(([{ contentRect: { width, height } }]) => width && plot.current.setSize({ width, height }));
    observer.observe(element.current);
    return () => {
      observer.disconnect();
      plot.current.destroy();
    };
  }, []);
  useEffect(() => plot.current.setData([samples.map(({ seconds }) => seconds), values]), [samples]);
  return html`<section class="card chart">
    <h2>${title}</h2>
    <p><b>${latest === undefined ? '–' : format(latest)}</b> <span class="muted">${note?.(samples.at(-1))}</span></p>
    <div ref=${element} role="img" aria-label="Chart: ${title}" />
  </section>`;
}

function chartOptions(format, whole) {
  const color = name => () => getComputedStyle(document.documentElement).getPropertyValue(name);
  const axis = { stroke: color('--chart-text'), font: '11px system-ui, sans-serif', ticks: { show: false } };
  const clock = seconds => new Date(seconds * 1000).toLocaleTimeString('en-GB');
  return {
    width: 300,
    height: 120,
    padding: [8, 12, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: (_, min, max) => [Math.min(min, max - 30), max] },
      y: { range: (_, min, max) => [0, Math.max(whole ? 2 : 0, max * 1.2) || 1] },
    },
    axes: [
      { ...axis, size: 24, space: 90, grid: { show: false }, values: (_, ticks) => ticks.map(clock) },
      { ...axis, size: 64, space: 28, grid: { stroke: color('--chart-grid'), width: 1 }, values: (_, ticks) => ticks.map(tick => (whole && tick % 1 ? '' : format(tick))) },
    ],
    series: [{}, { stroke: color('--chart-line'), fill: color('--chart-fill'), width: 1.5, spanGaps: true, points: { show: false } }],
  };
}
