// The Node.js client.
// needs: etcd3@1.1.2
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { noop } from 'cockatiel';
import { Etcd3 } from 'etcd3';

const { ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY, ETCDCTL_USER, ETCDCTL_PASSWORD } = process.env;
const connect = () => new Etcd3({
    // "Notes" in docs/reference/compatibility.md explains these two options.
    hosts: ETCDCTL_ENDPOINTS.replaceAll('https://127.0.0.1', 'https://localhost').split(','),
    ...(ETCDCTL_USER && { faultHandling: { host: () => noop } }),
    ...(ETCDCTL_CACERT && {
        credentials: { rootCertificate: readFileSync(ETCDCTL_CACERT), certChain: readFileSync(ETCDCTL_CERT), privateKey: readFileSync(ETCDCTL_KEY) },
        auth: { username: ETCDCTL_USER, password: ETCDCTL_PASSWORD },
    }),
});
const client = connect();

await client.put('a/1').value('one');
await client.put('a/2').value('two');
assert.equal(await client.get('a/1'), 'one');
assert.deepEqual(await client.getAll().prefix('a/').sort('Key', 'Descend').strings(), { 'a/2': 'two', 'a/1': 'one' });
assert.equal((await client.delete().key('a/2')).deleted, '1');
assert.equal(await client.get('a/2'), null);
console.log('passed: KV');

assert.ok((await client.if('a/1', 'Value', '==', 'one').then(client.put('a/1').value('uno')).commit()).succeeded);
await client.stm().transact(async (t) => t.put('a/2').value((await t.get('a/1')) + '!'));
assert.equal(await client.get('a/2'), 'uno!');
console.log('passed: transactions');

let watcher = await client.watch().prefix('w/').create();
const from = watcher.lastRevision();
if (ETCDCTL_USER) watcher.on('error', () => {});
const lease = client.lease(60);
await lease.put('l/1').value('leased');
const lock = await client.lock('job').ttl(60).acquire();
await assert.rejects(client.lock('job').acquire());
const campaign = client.election('leader', 60).campaign('first');
await campaign.wait();

console.log('restart');
await once(process.stdin, 'data');
process.stdin.destroy();

// A restart invalidates simple tokens, and this client does not log in again for a watch.
if (ETCDCTL_USER) watcher = await connect().watch().prefix('w/').startRevision(from).create();
const seen = once(watcher, 'put');
for (let attempt = 0; ; attempt++) {
    try {
        await client.put('w/1').value('after');
        break;
    } catch (error) {
        if (attempt === 100) throw error; // its circuit breaker stays open for five seconds
        await new Promise((resolve) => setTimeout(resolve, 100));
    }
}
assert.equal((await seen)[0].value.toString(), 'after');
assert.equal(await client.get('l/1'), 'leased');
await lock.release();
await (await client.lock('job').acquire()).release();
assert.equal(await client.election('leader').leader(), 'first');
await campaign.resign();
await lease.revoke();
assert.equal(await client.get('l/1'), null);
console.log('passed: watch, lease, lock and election outlive the restart');
assert.equal((await client.cluster.memberList({})).members.length, ETCDCTL_ENDPOINTS.split(',').length);
console.log('passed: members');
client.close();
process.exit(0);
