// Who causes the load, and which requests are slow?
import { html } from './lib/preact.js';
import { call, state } from './api.js';
import { fromBase64, showKey } from './bytes.js';
import { Bar, Card, Empty, Loaded, PERIODIC, PageHeader, Table, go, useQuery } from './components.js';
import { count, decimal, duration, millis, size } from './format.js';
import { memberName, sortedMembers } from './overview.js';

export function Clients({ parameters }) {
  const { status } = state;
  const id = parameters.member ?? status.header.member_id;
  return html`
    <${PageHeader} title="Clients">
      <div id="client-members" class="segments">${sortedMembers(status).map(({ member: { ID } }) => html`
        <button aria-pressed=${ID === id} onClick=${() => go('clients', { member: ID })}>${memberName(status, ID)}</button>`)}</div>
    <//>
    <${Activity} key=${id} id=${id} />`;
}

function Activity({ id }) {
  const query = useQuery(() => call('actd/clients', { member_id: id }), [], PERIODIC);
  const none = html`<${Empty} title="No recent requests" />`;
  return html`<${Loaded} query=${query}>${({ seconds = 0, clients, slowest }) => html`
    <${Card} id="busiest" title="Busiest clients of ${memberName(state.status, id)} in the last ${Math.ceil(seconds)} s">
      ${clients ? html`<${Table} columns=${['Client', 'Share', '#Requests', '#Rejected', '#Received', '#Sent', '#Mean queue time']}>
        ${clients.map(({ client, share = 0, requests = 0, rejections, received_bytes = 0, sent_bytes = 0, queue_seconds = 0 }) => html`<tr>
          <td class="mono">${client}</td>
          <td class="nowrap"><${Bar} value=${share} max=${1} /> ${Math.round(100 * share)}%</td>
          <td class="number">${decimal(requests / seconds)}/s</td>
          <td class="number">${count(rejections)}</td>
          <td class="number">${size(received_bytes / seconds)}/s</td>
          <td class="number">${size(sent_bytes / seconds)}/s</td>
          <td class="number">${millis(queue_seconds / Math.max(1, requests))}</td>
        </tr>`)}
      <//>` : none}
    <//>
    <${Card} id="slowest" title="Slowest requests of the last one to two minutes">
      ${slowest ? html`<${Table} columns=${['Request', 'Client', 'Status', '#Age', '#Total', '#Queue', '#Read index', '#Log', '#Read']}>
        ${slowest.map(request => html`<tr>
          <td><b>${request.method}</b> <span class="mono">${showKey(fromBase64(request.key))}</span></td>
          <td class="mono">${request.client}</td>
          <td>${request.code}</td>
          <td class="number muted">${duration(Math.round(request.age_seconds ?? 0))}</td>
          ${['', 'queue_', 'read_index_', 'log_', 'read_'].map(phase => html`<td class="number">${millis(request[`${phase}seconds`])}</td>`)}
        </tr>`)}
      <//>` : none}
    <//>`}<//>`;
}
