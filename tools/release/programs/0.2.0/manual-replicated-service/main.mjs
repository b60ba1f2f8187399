// The manual's counter behind HTTP keeps its total over a restart of all members, and its simulation finds the planted bug.
// The service has fixed ports: 7601 to 7603, and 8001 to 8003.
// Slow.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';

async function add(amount) {
  const members = ['a', 'b', 'c'].map((id, at) =>
    spawn(process.execPath, ['service.mjs', id, String(8001 + at)], { stdio: ['ignore', 'pipe', 'inherit'] }),
  );
  const exits = members.map((member) => once(member, 'exit'));
  try {
    await Promise.all(
      members.map(({ stdout }) => once(stdout, 'data', { signal: AbortSignal.timeout(120_000) })),
    );
    const request = { method: 'POST', body: String(amount), headers: { connection: 'close' } };
    return await (await fetch('http://127.0.0.1:8002', request)).json();
  } finally {
    for (const member of members) member.kill('SIGKILL');
    await Promise.all(exits);
  }
}

assert.equal(await add(40), 40);
assert.equal(await add(2), 42);

const { status, stdout } = spawnSync(process.execPath, ['simulation.mjs'], { encoding: 'utf8' });
assert.equal(status, 1);
assert.match(stdout, /highest/);
