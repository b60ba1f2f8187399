// The examples that came with the runner: two stores with a bug each, and etcd, which has none.
// Needs: etcd
// Slow.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';

const run = (command, ...args) => spawnSync(command, args, { encoding: 'utf8' });
const chaos = (...args) => run('seaworthy-chaos', 'run', '--store', 'store', '--seed', '1', ...args);

const tags = chaos('tags/test.mjs');
assert.equal(tags.status, 1, tags.stdout + tags.stderr);
assert.match(tags.stdout, /was acknowledged, and lost/);

const ownStore = run(process.execPath, 'own-store/test.mjs');
assert.match(ownStore.stdout, /^invalid: not linearizable/, ownStore.stdout + ownStore.stderr);

const etcd = chaos('etcd.mjs');
assert.equal(etcd.status, 0, etcd.stdout + etcd.stderr);
