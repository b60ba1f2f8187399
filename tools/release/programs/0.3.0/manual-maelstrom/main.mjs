// The manual's program for Maelstrom never repeats a message, so it passes without faults and loses values in a partition.
// Slow.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';

function exitCodeWith(more) {
  const flags = `-w broadcast --bin broadcast.mjs --node-count 5 --rate 10 --store store ${more}`;
  return spawnSync('seaworthy-chaos', ['test', ...flags.split(' ')], { stdio: 'inherit' }).status;
}

assert.equal(exitCodeWith('--time-limit 5'), 0);
assert.equal(exitCodeWith('--time-limit 20 --nemesis partition'), 1);
