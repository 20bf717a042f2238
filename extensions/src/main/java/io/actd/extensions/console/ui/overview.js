// Is the cluster healthy, and who leads?
import { html, useState } from './lib/preact.js';
import { call, hasRight, state } from './api.js';
import { Charts } from './charts.js';
import { Badge, Card, Empty, Icon, Loaded, PERIODIC, PageHeader, Table, link, useQuery } from './components.js';
import { count, duration, hexId, plural, time } from './format.js';

const HOUR_MILLIS = 3_600_000;
const EVENT_FILTERS = {
  All: null,
  Elections: ['ELECTION', 'LEADER_LOSS'],
  Members: ['PROCESS', 'MEMBERSHIP'],
  Alarms: ['ALARM'],
  Compactions: ['COMPACTION'],
  Snapshots: ['SNAPSHOT'],
  Repairs: ['REPAIR'],
};

export const sortedMembers = ({ members }) => members.toSorted((a, b) => (a.member.name ?? '').localeCompare(b.member.name ?? '', 'en', { numeric: true }));

export const memberName = (status, id) => status.members.find(({ member }) => member.ID === id)?.member.name || hexId(id);

/** Returns what is wrong with a member; empty if it is healthy. */
const conditions = ({ managed }, { member, reachable, starting, stopping, problem }) =>
  [!reachable && 'Unreachable', starting && 'Starting', stopping && 'Stopping', managed?.drained?.includes(member.name) && 'Draining', problem].filter(Boolean);

/** Returns the tone and the sentence that sum up a ClusterStatus and any findings. */
export function health(status, findings) {
  const voters = status.members.filter(({ member }) => !member.isLearner);
  const up = voters.filter(({ reachable }) => reachable).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  const reachable = `${up} of ${plural(voters.length, 'voting member')} ${up === 1 ? 'is' : 'are'} reachable`;
  if (!status.leader || up < quorum) {
    return { tone: 'bad', sentence: `${up < quorum ? 'No quorum' : 'No leader'}: ${reachable}, and a leader needs ${quorum}.` };
  }
  const degraded = status.members.some(each => conditions(status, each).length) || voters.length < status.managed?.settings.voters;
  const [tone, word] = status.alarms ? ['bad', 'Alarm'] : degraded ? ['warn', 'Degraded'] : findings ? ['warn', 'Available'] : ['good', 'Healthy'];
  const spare = voters.filter(({ reachable, stopping }) => reachable && !stopping).length - quorum;
  const noun = status.managed ? 'voter' : 'member';
  const margin = spare > 0 ? `${plural(spare, noun)} may still fail` : `no ${noun} may fail`;
  const absent = status.members.filter(({ member, reachable }) => member.isLearner && !reachable).length;
  const others = absent ? ` ${plural(absent, status.managed ? 'replica' : 'learner')} ${absent === 1 ? 'is' : 'are'} unreachable.` : '';
  return { tone: findings?.some(({ critical }) => critical) ? 'bad' : tone, sentence: `${word}: ${memberName(status, status.leader)} leads, ${reachable}, and ${margin}.${others}` };
}

/** Kept between visits to the page, so that each sample is fetched once. */
let fetched = { position: {}, samples: [] };

async function diagnose(signal) {
  let { position, samples } = fetched;
  for (;;) {
    const page = await call('actd/diagnose', { samples_after: position });
    const kept = page.position.process === position.process ? samples : [];
    samples = [...kept, ...(page.samples ?? [])].filter(({ unix_millis }) => page.unix_millis - unix_millis < HOUR_MILLIS);
    position = page.position;
    fetched = { position, samples };
    if (!page.more || signal.aborted) return { ...page, samples };
  }
}

export function Overview() {
  const { status, statusError } = state;
  const query = useQuery(diagnose, [], PERIODIC);
  const findings = query.error ? undefined : query.data?.findings;
  const members = sortedMembers(status).map(({ member }) => ({ id: member.ID, name: memberName(status, member.ID) }));
  const self = memberName(status, status.header.member_id);
  const { tone, sentence } = statusError ? { tone: 'warn', sentence: `Unknown: ${self} does not report its status.` } : health(status, findings);
  return html`
    <${PageHeader} title="Overview"><span class="muted">Cluster <span class="mono">${hexId(status.header.cluster_id)}</span></span><//>
    <p id="health" class="card health ${tone}" role="status"><${Icon} name=${tone} />${sentence}</p>
    ${findings && html`<div class="findings">${findings.map(finding => html`<${Finding} ...${finding} members=${members} />`)}</div>`}
    ${status.managed?.settings.paused && html`
      <p id="paused" class="notice warn"><b>Paused</b> Failed voters are not replaced until you run <span class="mono">actdctl cluster resume</span>.</p>`}
    ${status.standby && !status.standby.state.promoted_revision && html`<${Standby} ...${status.standby} />`}
    <${Members} status=${status} />
    ${status.managed && html`<${Settings} ...${status.managed.settings} />`}
    <${Loaded} query=${query}>${({ samples, events, unix_millis }) => html`
      <${Charts} members=${members} samples=${samples} events=${events} now=${unix_millis / 1000} />
      <${Timeline} events=${events} />`}<//>`;
}

const Finding = ({ check, critical, summary, evidence, advice, commands, members }) => html`<section class="card finding ${critical ? 'bad' : 'warn'}">
  <p><${Badge}>${critical ? 'Critical' : 'Warning'}<//> <b>${summary}</b></p>
  <p>${evidence} ${check === 'client-flood' && hasRight('monitor') && html`
    <a href=${link('clients', { member: members.find(({ name }) => summary.endsWith(` ${name}`))?.id })}>Show the clients</a>`}</p>
  <p class="muted">${advice}</p>
  ${commands?.map(command => html`<code class="mono">${command}</code>`)}
</section>`;

function Standby({ state: { source, phase, verified_revision, verified_unix_millis }, lag_revisions = 0, lag_millis = 0, forwards_writes }) {
  const hashes = verified_revision ? `last agreed at revision ${count(verified_revision)}, ${time(verified_unix_millis)}` : 'have not been compared yet';
  const summary = `of ${source.replaceAll(',', ', ')}, ${phase.toLowerCase()}. It ${forwards_writes ? 'forwards writes to its source' : 'accepts no writes'}.
    The lag is ${plural(Number(lag_revisions), 'revision')} and ${(lag_millis / 1000).toFixed(1)} s. The hashes ${hashes}.`;
  return html`<p id="standby" class="notice"><b>Standby</b> ${summary}</p>`;
}

function Members({ status }) {
  const newest = Math.max(...status.members.map(({ applied_index = 0 }) => applied_index));
  const members = sortedMembers(status);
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

function Settings({ voters, leader_zone, voter_grace_millis, replica_grace_millis }) {
  const summary = `The leader keeps ${voters} voters${leader_zone ? ` and prefers to be in zone ${leader_zone}` : ''}.
    It replaces a silent voter after ${duration(voter_grace_millis / 1000)}, and removes a silent replica after ${duration(replica_grace_millis / 1000)}.`;
  return html`<p id="membership-settings" class="muted">${summary}</p>`;
}

function Timeline({ events = [] }) {
  const [filter, setFilter] = useState('All');
  const shown = events.filter(({ kind = 'PROCESS' }) => EVENT_FILTERS[filter]?.includes(kind) ?? true);
  return html`<${Card} id="events" tabindex="0">
    <header>
      <h2>Timeline</h2>
      <div class="segments">${Object.keys(EVENT_FILTERS).map(name => html`
        <button aria-pressed=${name === filter} onClick=${() => setFilter(name)}>${name}</button>`)}</div>
    </header>
    ${shown.length ? html`<${Table} columns=${['Time', 'Event', 'Cause']}>
      ${shown.map(({ unix_millis, summary, cause, failure }) => html`<tr>
        <td class="muted nowrap">${time(unix_millis)}</td>
        <td><i class="dot ${failure ? 'warn' : 'accent'}" />${summary}</td>
        <td>${cause}</td>
      </tr>`)}
    <//>` : html`<${Empty} title="No such events">Members keep their events in memory.<//>`}
  <//>`;
}
