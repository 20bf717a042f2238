// Restores a range to a revision: in one atomic write, or else in the steps that the dry run returns.
import { html, useMemo, useState } from './lib/preact.js';
import { call, decodeKv, state, update } from './api.js';
import { rangeFields, showKey } from './bytes.js';
import { Badge, Bar, Dialog, Loaded, useQuery } from './components.js';
import { count, plural, time } from './format.js';
import { Diff } from './values.js';

const PREVIEW_KEYS = 20;
const PREVIEW_TIMEOUT_MILLIS = 300_000;

/** The sum of a field of some responses. */
const sum = (parts, field) => parts.reduce((total, part) => total + Number(part[field] ?? 0), 0);

export const changedKeys = (...parts) => sum(parts, 'created') + sum(parts, 'updated') + sum(parts, 'deleted');

/** What a delete dialog can promise. `leased` is false if no key has a lease. */
export const UndoHint = ({ leased = true }) => html`<p class="muted">
  History can undo this only until the next compaction, which may be automatic.
  ${leased && ' A key with a lease comes back only while that lease exists, so a key that was put with a TTL usually does not.'}
  ${' '}Pekko journals, locks and queues do not come back.
</p>`;

// The report of an incomplete undo outlives its dialog and a reload. It is { text, undo }, without `undo` if that cannot be continued.
const reportName = () => `actd.undo.${state.user?.name ?? ''}`;
const savedReport = () => JSON.parse(sessionStorage.getItem(reportName()));

function saveReport(report) {
  sessionStorage.setItem(reportName(), JSON.stringify(report));
  update({});
}

export function UndoReport({ onContinue }) {
  const report = savedReport();
  return report && html`<div id="undo-report" class="notice warn actions" role="status">
    <span class="grow">${report.text}</span>
    ${report.undo && html`<button onClick=${() => onContinue(report.undo)}>Continue</button>`}
    <button onClick=${() => saveReport(null)}>Dismiss</button>
  </div>`;
}

/** Returns the steps that change something, each with its counts and its `request`, and the first events. */
async function planUndo({ range, revision }) {
  const whole = { ...rangeFields(range), to_revision: revision };
  const dryRun = { ...whole, dry_run: true, allow_steps: true, limit: PREVIEW_KEYS };
  const { header, steps, events = [], ...counts } = await call('actd/undo', dryRun, { timeout: PREVIEW_TIMEOUT_MILLIS });
  const withRequest = ({ key = whole.key, next_key = whole.range_end, ...step }) =>
    ({ ...step, request: { ...whole, key, range_end: next_key, unchanged_since: header.revision } });
  return { steps: (steps ?? (changedKeys(counts) ? [counts] : [])).map(withRequest), events, skipped: Number(counts.skipped ?? 0) };
}

/** Applies the steps until one fails or the signal is aborted. Calls onProgress with the number of completed steps. */
async function applySteps(undo, steps, signal, onProgress) {
  const subject = `The undo of ${undo.name} to revision ${count(undo.revision)}`;
  const results = [];
  for (const { request } of steps) {
    // "At least", because a step whose response is lost may have been applied.
    const text = `${subject} is incomplete: at least ${count(changedKeys(...results))} of ${plural(changedKeys(...steps), 'key')} are restored.`;
    if (steps.length > 1) saveReport({ text, undo });
    signal.throwIfAborted();
    onProgress(results.length);
    try {
      results.push(await call('actd/undo', request));
    } catch (error) {
      if (steps.length === 1) throw error;
      const failure = `${text} Step ${results.length + 1} of ${steps.length} failed: ${error.message.replace(/^(actd|etcdserver): |, so nothing was undone|\.$/g, '')}.`;
      const compacted = error.message.endsWith('has been compacted');
      saveReport(compacted ? { text: `${failure} Only a backup can restore the other keys.` } : { text: failure, undo });
      return signal.throwIfAborted();
    }
  }
  const expired = sum(results, 'skipped') - sum(steps, 'skipped');
  if (expired > 0) saveReport({ text: `${subject} has skipped ${plural(expired, 'key')} whose lease ended after the preview.` });
  else if (JSON.stringify(savedReport()?.undo) === JSON.stringify(undo)) saveReport(null);
}

/** `undo` is { name, range, revision, unixMillis }, with the time of the next revision. Closing the dialog stops the undo after the current step. */
export function UndoDialog({ undo, isFiltered, onClose }) {
  const [attempt, setAttempt] = useState(0);
  return html`<${UndoAttempt} key=${attempt} undo=${undo} isFiltered=${isFiltered} onClose=${onClose} onRetry=${() => setAttempt(attempt + 1)} />`;
}

function UndoAttempt({ undo, isFiltered, onClose, onRetry }) {
  const [failed, setFailed] = useState(false);
  const [done, setDone] = useState(null);
  // The preview is never refreshed: the undo must fail if the keys are no longer as the user saw them.
  const planned = useMemo(() => planUndo(undo), []);
  const preview = useQuery(() => planned, []);
  const { steps = [], events, skipped } = preview.data ?? {};
  const total = changedKeys(...steps);
  const [created, updated, deleted] = ['created', 'updated', 'deleted'].map(field => count(sum(steps, field)));
  const apply = (_, signal) => applySteps(undo, steps, signal, setDone).catch(error => {
    setFailed(true);
    throw error;
  }).finally(() => update({ generation: state.generation + 1 }));
  return html`<${Dialog} title="Restore ${undo.name} to revision ${count(undo.revision)}?" action="Change ${plural(total, 'key')}" danger
      disabled=${!total || failed} onConfirm=${apply} onClose=${onClose}>
    <p>This undoes <b>revision ${count(Number(undo.revision) + 1)}${undo.unixMillis && ` of ${time(undo.unixMillis)}`}</b> and all later changes to ${undo.range.end ? 'these keys' : 'this key'}.</p>
    ${isFiltered && html`<p class="notice warn">The filters of the history do not apply. This also undoes the changes that they hide.</p>`}
    <${Loaded} query=${{ ...preview, retry: onRetry }}>${() => failed ? html`
      <p><button type="button" onClick=${onRetry}>Preview again</button></p>` : done !== null && steps.length > 1 ? html`
      <p role="status"><${Bar} value=${done} max=${steps.length} /> Step ${done + 1} of ${steps.length}</p>
      <p class="muted">Cancel stops after this step.</p>` : html`
      <p>${!total ? 'There is nothing to change.'
        : `${created} to create, ${updated} to update, ${deleted} to delete, in ${steps.length > 1 ? `${steps.length} steps` : 'one atomic write'}.`}</p>
      ${steps.length > 1 && html`<p class="notice warn">
        This is too large for one atomic write, so clients see the states between the steps. If it stops, you can continue it until the next compaction.
      </p>`}
      ${skipped > 0 && html`<p class="notice warn">${plural(skipped, 'key')} cannot be restored, because the lease is gone.</p>`}
      ${events.map(event => {
        const [kv, current] = [event.kv, event.prev_kv].map(decodeKv);
        const [tone, verb] = event.type === 'DELETE' ? ['bad', 'Delete'] : current ? ['accent', 'Update'] : ['good', 'Create'];
        return html`<div class="card">
          <header><${Badge} tone=${tone}>${verb}<//><span class="mono grow">${showKey(kv.key)}</span></header>
          <${Diff} before=${current?.value} after=${kv.value} />
        </div>`;
      })}
      ${total > events.length && html`<p class="muted">And ${plural(total - events.length, 'more key')}.</p>`}`}<//>
  <//>`;
}
