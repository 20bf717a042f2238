// Snapshots, compaction, leadership, defragmentation and alarms. Each needs the role root or a right.
import { html, useState } from './lib/preact.js';
import { call, hasRight, isRoot, mayRead, state, write } from './api.js';
import { prefixRange, rangeFields } from './bytes.js';
import { Badge, Card, Dialog, DialogButton, ErrorNotice, PageHeader, useAction } from './components.js';
import { count, size } from './format.js';
import { memberName } from './overview.js';
import { SnapshotDownload } from './snapshot.js';

const UNIT_MILLIS = { hours: 3_600_000, minutes: 60_000, days: 86_400_000 };
const DEFRAGMENT_TIMEOUT_MILLIS = 3_600_000;
const ALARM_ADVICE = {
  NOSPACE: 'Free space first: delete keys, compact and defragment. Otherwise the alarm is raised again.',
  CORRUPT: 'Repair or replace the member first. Otherwise clients may read wrong data from it.',
};

const Task = ({ id, title, children }) => html`<${Card} id=${id} title=${title}><div class="task">${children}</div><//>`;

const Done = ({ text }) => text && html`<p class="notice good" role="status">${text}</p>`;

export function Maintenance() {
  const { status } = state;
  const self = memberName(status, status.header.member_id);
  return html`
    <${PageHeader} title="Maintenance" />
    ${!isRoot() && html`<p class="notice accent">You need the role root for this page, or the right for a snapshot, a compaction or a defragmentation.</p>`}
    ${status.alarms && html`<${Alarms} status=${status} />`}
    <div class="columns">
      <${Task} id="snapshot" title="Snapshot">
        <p class="muted">A copy of the store of ${self}, for <span class="mono">actdutl snapshot restore</span>. It has all values and password hashes, and is not encrypted.</p>
        <${SnapshotDownload} />
      <//>
      <${Compaction} status=${status} />
      <${Leadership} status=${status} />
      <${Defragmentation} status=${status} self=${self} />
    </div>`;
}

/** The plan reads the history of all keys. */
const mayCompact = () => hasRight('compact') && mayRead(prefixRange(''));

/** Fixes the revision before the user confirms it. */
async function planCompaction(amount, unit) {
  const revision = unit === 'revision' ? amount
    : Number((await call('actd/revision-at', { unix_millis: Math.max(1, Math.round(Date.now() - amount * UNIT_MILLIS[unit])), allow_inexact: true })).revision);
  const { header, compact_revision = 0 } = await call('actd/changes', { ...rangeFields(prefixRange('')), limit: 1, keys_only: true });
  if (revision > Number(header.revision)) throw new Error(`The newest revision is ${count(header.revision)}.`);
  if (revision <= Number(compact_revision)) throw new Error(`The history before revision ${count(compact_revision)} is already compacted.`);
  return { revision, newest: header.revision };
}

function Compaction({ status }) {
  const [unit, setUnit] = useState('hours');
  const [plan, setPlan] = useState(null);
  const [done, setDone] = useState(null);
  const byRevision = unit === 'revision';
  const prepare = useAction(async ({ target }) => {
    setDone(null);
    setPlan(await planCompaction(target.elements.amount.valueAsNumber, unit));
  });
  async function compact() {
    await write('kv/compaction', { revision: plan.revision });
    setDone(`Compacted the history before revision ${count(plan.revision)}.`);
  }
  return html`<${Task} id="compaction" title="Compaction">
    <p class="muted">Discards old revisions on all members, and keeps the current values. The store is at revision ${count(status.header.revision)}.</p>
    <form class="actions" onSubmit=${prepare.run}>
      <select aria-label="What to keep" value=${unit} onInput=${event => setUnit(event.target.value)}>
        ${Object.keys(UNIT_MILLIS).map(name => html`<option value=${name}>${name[0].toUpperCase()}${name.slice(1)} to keep</option>`)}
        <option value="revision">Oldest revision to keep</option>
      </select>
      <input name="amount" type="number" aria-label=${unit} min=${byRevision ? 1 : 0} step=${byRevision ? 1 : 'any'} required />
      <button class="risky" disabled=${!mayCompact() || prepare.busy}>Compact</button>
    </form>
    <${ErrorNotice} error=${prepare.error} />
    <${Done} text=${done} />
    ${plan && html`<${Dialog} title="Compact before revision ${count(plan.revision)}?" action="Compact" danger onConfirm=${compact} onClose=${() => setPlan(null)}>
      <p class="notice warn">History and undo before this revision are lost for good.</p>
      <p>The newest revision is ${count(plan.newest)}. Reads and watches that need a discarded revision fail.</p>
    <//>`}
  <//>`;
}

function Leadership({ status }) {
  const [target, setTarget] = useState(null);
  const voters = status.members.filter(({ member }) => !member.isLearner)
    .sort((a, b) => memberName(status, a.member.ID).localeCompare(memberName(status, b.member.ID)));
  const preferredZone = status.managed?.settings.leader_zone;
  return html`<${Task} id="leadership" title="Leader">
    ${voters.map(({ member, reachable, stopping, zone }) => html`<header key=${member.ID}>
      <span><i class="dot ${reachable ? 'good' : 'bad'}" /><b>${memberName(status, member.ID)}</b> <span class="muted">${zone}</span></span>
      ${member.ID === status.leader ? html`<${Badge} tone="accent">Leader<//>`
        : !reachable || stopping ? html`<${Badge} tone="warn">${reachable ? 'Stopping' : 'Unreachable'}<//>`
        : html`<button disabled=${!isRoot() || !status.leader} onClick=${() => setTarget({ id: member.ID, zone })}>Move to ${memberName(status, member.ID)}</button>`}
    </header>`)}
    ${target && html`<${Dialog} title="Make ${memberName(status, target.id)} the leader?" action="Move"
        onConfirm=${() => write('actd/transfer-leadership', { target_id: target.id })} onClose=${() => setTarget(null)}>
      <p>Writes pause until it has taken over.</p>
      ${preferredZone && preferredZone !== target.zone && html`<p class="notice warn">The cluster prefers a leader in zone ${preferredZone}, and may move it back.</p>`}
    <//>`}
  <//>`;
}

/** Does not ask first: it loses no data and blocks no request. */
function Defragmentation({ status, self }) {
  const [done, setDone] = useState(null);
  const action = useAction(async () => {
    setDone(null);
    await call('maintenance/defragment', {}, { timeout: DEFRAGMENT_TIMEOUT_MILLIS });
    setDone(`Defragmented ${self}.`);
  });
  return html`<${Task} id="defragmentation" title="Defragmentation">
    <p class="muted">Reclaims the disk space of compacted revisions on ${self} now, which members also do by themselves. Its database has ${size(status.db_size)}.</p>
    <div class="actions"><button disabled=${!hasRight('defrag') || action.busy} onClick=${action.run}>${action.busy ? 'Defragmenting…' : 'Defragment'}</button></div>
    <${ErrorNotice} error=${action.error} />
    <${Done} text=${done} />
  <//>`;
}

const Alarms = ({ status }) => html`<${Task} id="alarms" title="Alarms">
  ${status.alarms.map(({ memberID, alarm }) => html`<header key="${memberID} ${alarm}">
    <span><${Badge} tone="bad">${alarm}<//> <b>${memberName(status, memberID)}</b></span>
    <${DialogButton} label="Disarm" class="risky" disabled=${!isRoot()}>${close => html`
      <${Dialog} title="Disarm ${alarm} of ${memberName(status, memberID)}?" action="Disarm" danger onClose=${close}
          onConfirm=${() => write('maintenance/alarm', { action: 'DEACTIVATE', memberID, alarm })}>
        <p>${ALARM_ADVICE[alarm]}</p>
      <//>`}<//>
  </header>`)}
<//>`;
