import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePorts, sum, withDeadline } from '@seaworthy/test-support';
import { forkProgram, stop } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Loader, serverMicros } from '../load/loader.mjs';
import { cpuSeconds } from '../usage.mjs';
import { Rounds } from './rounds.mjs';

const MEMBER = fileURLToPath(new URL('../replica/member.mjs', import.meta.url));
const IDS = ['a', 'b', 'c'];

/**
 * Measures the puts per CPU second of three processes, for the server and for a map on `@seaworthy/replica` with JSON
 * or binary commands. The CPU time of the server's load program is not counted. That of a replica's callers is counted,
 * because they run in the leader's process.
 */
export async function measureReplica({ directory, rounds, seconds, heatSeconds }) {
  const systems = [
    await startServer(directory),
    await startReplicas(directory, 'JSON'),
    await startReplicas(directory, 'binary'),
  ];
  const measured = new Rounds();
  for (const system of systems) await system.run({ inFlight: 256, seconds: heatSeconds });
  for (const inFlight of [64, 1000])
    for (let round = 0; round < rounds; round++)
      for (const system of systems) {
        const micros = await system.run({ inFlight, seconds });
        measured.add(`put per CPU second, ${inFlight} in flight`, system, { puts: 1e6 / micros });
      }
  for (const system of systems) await system.stop();
  return measured.rows();
}

/** `run` resolves with the microseconds of CPU for each put. */
async function startServer(directory) {
  const cluster = await startSeaworthy(directory);
  const loader = await Loader.start(cluster);
  const plan = { mix: { put: 1 }, keys: 10_000, fill: false, rounds: 1, warmupSeconds: 0 };
  return {
    name: 'seaworthy',
    run: async (load) => serverMicros(await loader.run({ ...plan, ...load })),
    stop: () => loader.stop().then(() => cluster.stop()),
  };
}

/** `run` resolves with the microseconds of CPU for each put. */
export async function startReplicas(directory, kind, nodeFlags = []) {
  const ports = await freePorts(IDS.length);
  const cluster = Object.fromEntries(IDS.map((id, at) => [id, `127.0.0.1:${ports[at]}`]));
  const members = await Promise.all(
    IDS.map(async (id) => {
      const options = { kind, id, cluster, dataDirectory: join(directory, kind, id) };
      return (await forkProgram(MEMBER, [JSON.stringify(options)], nodeFlags)).child;
    }),
  );
  const used = () => sum(members.map(({ pid }) => cpuSeconds(pid)));
  const ask = async (member, load) => {
    member.send(load);
    const timeoutMs = (load.seconds + 90) * 1000;
    const [{ operations }] = await withDeadline('a replica to end its load', once(member, 'message'), {
      timeoutMs,
    });
    return operations;
  };
  return {
    name: `${kind} replica`,
    async run(load) {
      const before = used();
      const operations = sum(await Promise.all(members.map((member) => ask(member, load))));
      return ((used() - before) / operations) * 1e6;
    },
    stop: () => stop(members, 'SIGTERM'),
  };
}
