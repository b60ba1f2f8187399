import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { round } from '../numbers.mjs';
import { stopAll } from '../processes.mjs';
import { withWorkplace } from '../workplace.mjs';
import { etcdNodes, seaworthyNodes } from './nodes.mjs';

/** The flags that {@link compareSystems} reads. */
export const SYSTEM_FLAGS = {
  etcd: { type: 'string' },
  'skip-etcd': { type: 'boolean', default: false },
  checkout: { type: 'string' },
  dir: { type: 'string' },
};

/** Calls `measure` with one running node of each system in turn, and prints a table of the figures that it gives to `note`. */
export function compareSystems(flags, measure) {
  const compare = async ({ directory, etcd }) => {
    const systems = { seaworthy: (folder) => seaworthyNodes(folder, flags.checkout) };
    if (etcd !== undefined && !flags['skip-etcd']) systems.etcd = (folder) => etcdNodes(folder, etcd.program);
    const table = {};
    for (const [system, makeNodes] of Object.entries(systems)) {
      const note = (step, figures) => {
        for (const [figure, value] of Object.entries(figures)) {
          (table[`${step}: ${figure}`] ??= {})[system] = round(value);
          console.error(`${system}, ${step}: ${figure} ${round(value)}`);
        }
      };
      // A run is long, so a failure keeps the other figures.
      await withNodes(directory, makeNodes, (nodes) => measure({ ...nodes, note })).catch((error) => {
        process.exitCode = 1;
        console.error(`${system} failed:`, error);
      });
    }
    for (const line of Object.values(table))
      if (Number.isFinite(line.seaworthy / line.etcd)) line.ratio = round(line.seaworthy / line.etcd);
    console.table(table);
  };
  return withWorkplace(flags.dir, compare, flags);
}

async function withNodes(parent, makeNodes, work) {
  const directory = await mkdtemp(join(parent, 'system-'));
  const nodes = await makeNodes(directory);
  try {
    nodes.node.spawn();
    await nodes.node.untilServes(0);
    await work({ ...nodes, directory });
  } finally {
    for (const { client } of [nodes.node, nodes.learner]) client.close();
    await stopAll();
    await rm(directory, { recursive: true });
  }
}
