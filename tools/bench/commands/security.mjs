// Measures the cost of encryption and access control, as the CPU time of three server processes per put of 256 bytes,
// with 1,000 puts in flight.
// npx nx run tools:bench security [--rounds 5] [--seconds 2]
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { connect } from '@seaworthy/client';
import { median, round, sum } from '@seaworthy/test-support';
import { secretFlags } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { cpuSeconds } from '../usage.mjs';
import { withWorkplace } from '../workplace.mjs';

const { values: flags } = parseArgs({
  options: { rounds: { type: 'string', default: '5' }, seconds: { type: 'string', default: '2' } },
});
const IN_FLIGHT = 1_000;
const KEYS = 10_000;
const VALUE = Buffer.alloc(256, 'v');
const CERTS = fileURLToPath(new URL('../../../packages/kv-server/dist/cli.js', import.meta.url));

/** Puts for `seconds`; returns how many were done. */
async function load(kv, seconds) {
  const end = performance.now() + seconds * 1_000;
  let done = 0;
  const worker = async () => {
    while (performance.now() < end) await kv.put(`key ${done++ % KEYS}`, VALUE);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, worker));
  return done;
}

await withWorkplace(undefined, async ({ directory }) => {
  const tls = join(directory, 'tls');
  execFileSync(process.execPath, [CERTS, 'certs', tls, 'node']);
  const ca = readFileSync(join(tls, 'ca.crt'), 'utf8');
  // TLS is optional, so that the unencrypted status request that finds the leader still works.
  const secure = ['--tls-dir', join(tls, 'node'), '--tls-optional', ...secretFlags(directory)];
  const clusters = [];
  for (const [name, serverFlags, options] of [
    ['plain', [], {}],
    ['TLS', secure, { tls: { ca } }],
    ['TLS, users', secure, { tls: { ca }, user: 'root', password: 'correct horse' }],
  ]) {
    const cluster = await startSeaworthy(join(directory, name.replaceAll(/\W/g, '')), { flags: serverFlags });
    const kv = await connect({ endpoints: cluster.endpoints, timeoutMs: 30_000, ...options });
    if ('user' in options) {
      await kv.access.setUser('root', { password: options.password, roles: ['root'] });
      await kv.access.enable();
    }
    await load(kv, 1);
    clusters.push({ name, cluster, kv, perSecond: [], micros: [] });
  }
  const cpu = ({ cluster }) => sum(cluster.processes.map(({ pid }) => cpuSeconds(pid)));
  for (let count = Number(flags.rounds); count > 0; count--)
    for (const one of clusters) {
      const before = cpu(one);
      const done = await load(one.kv, Number(flags.seconds));
      one.micros.push(((cpu(one) - before) / done) * 1e6);
      one.perSecond.push(done / Number(flags.seconds));
    }
  const [plain] = clusters;
  console.table(
    clusters.map(({ name, micros, perSecond }) => ({
      cluster: name,
      'puts/s': Math.round(median(perSecond)),
      'µs per put, all servers': round(median(micros)),
      'more than plain': round(median(micros) - median(plain.micros)),
    })),
  );
  for (const { kv, cluster } of clusters) {
    await kv.close();
    await cluster.stop();
  }
});
