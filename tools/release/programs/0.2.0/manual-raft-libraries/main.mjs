// The manual's set on the Raft libraries, its bank, and its model for the checker.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';

const run = (...args) => execFileSync(process.execPath, args, { encoding: 'utf8' });

assert.equal(run('tags.mjs', 'red'), '1\n');
assert.equal(run('tags.mjs', 'blue'), '2\n');
assert.match(run('bank.mjs'), /refused/);
assert.equal(run('model.mjs'), 'valid\n');
