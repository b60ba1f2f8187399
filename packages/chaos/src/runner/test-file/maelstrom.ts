// How a test of a program for Maelstrom becomes an experiment: one environment, one client, and Maelstrom's defaults.
import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';

import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { maelstromClient } from '../clients/maelstrom/maelstrom-client.ts';
import { neighboursIn, TOPOLOGY_NAMES, type Topology } from '../clients/maelstrom/topologies.ts';
import { programCommand } from '../clients/program-command.ts';
import { LATENCY_DISTRIBUTIONS } from '../environment/stdio/message-links.ts';
import { isClient } from '../environment/stdio/message.ts';
import { SERVICE_NAMES } from '../environment/stdio/services.ts';
import { createStdioEnvironment } from '../environment/stdio/stdio-environment.ts';
import { RULES } from '../history/run-notes.ts';
import type { Experiment } from '../run/setup/experiment.ts';
import { whole } from '../run/setup/settings.ts';

/** A program that exchanges Maelstrom's messages on its standard input and output. */
export interface MaelstromOptions {
  /** The program's path, or a list of the path and the arguments. */
  readonly bin: string | readonly string[];
  /** The mean delay of a message between servers, in milliseconds. Default 0. */
  readonly latency?: number;
  /** Default `constant`. */
  readonly latencyDist?: (typeof LATENCY_DISTRIBUTIONS)[number];
  /** The neighbours that `broadcast` suggests. Default `grid`. */
  readonly topology?: Topology;
  /** What is printed during the run: the nodes' standard error, and messages as they are sent or received. */
  readonly log?: readonly ('stderr' | 'send' | 'recv')[];
}

export const MAX_PROGRAMS = 100;

/**
 * The workloads that put their writes in a single order. The runner guesses a leader only for these, because in other
 * workloads the hub of a star would be mistaken for a leader.
 */
const ORDERED_WORKLOADS: readonly string[] = ['lin-kv', 'kafka', 'txn-list-append', 'txn-rw-register'];

export const maelstromSchema = z.strictObject({
  bin: z.union(
    [z.string().min(1), z.array(z.string()).min(1)],
    'expected the path of a program, or a list with its arguments',
  ),
  latency: whole(0, 60_000).optional(),
  latencyDist: z.enum(LATENCY_DISTRIBUTIONS).optional(),
  topology: z.enum(TOPOLOGY_NAMES).optional(),
  log: z.array(z.enum(['stderr', 'send', 'recv'])).optional(),
});

/** Maelstrom counts its nodes from `n0`. */
export function maelstromNodes(nodes: number | readonly string[]): readonly string[] {
  if (typeof nodes === 'number') return Array.from({ length: nodes }, (_, at) => `n${at}`);
  const taken = nodes.find((name) => isClient(name) || SERVICE_NAMES.includes(name) || name.includes('='));
  if (taken === undefined) return nodes;
  throw new ChaosError('bad_arguments', `nodes: ${taken} names a client, a service or a role`);
}

/** The parts of the experiment that differ from those of other tests. Throws `bad_arguments`. */
export function maelstromParts(
  { bin, latency = 0, latencyDist = 'constant', topology = 'grid', log = [] }: MaelstromOptions,
  workload: string,
  seed: number,
): Pick<Experiment, 'name' | 'makeEnvironment'> & Partial<Experiment> {
  const [program = '', ...args] = [bin].flat();
  // A node runs in its data folder, where a relative path would lead nowhere.
  const anchor = (word: string): string => (/[./\\]/.test(word) && existsSync(word) ? resolve(word) : word);
  const argv = programCommand([program, ...args.map(anchor)], 'the program');
  return {
    name: workload,
    client: maelstromClient(workload),
    makeEnvironment: (options) =>
      createStdioEnvironment({
        ...options,
        name: basename(program),
        argv,
        seed,
        latency: { meanMs: latency, distribution: latencyDist },
        logged: log,
        mayHaveLeader: ORDERED_WORKLOADS.includes(workload),
        setUp:
          workload === 'broadcast'
            ? [{ type: 'topology', topology: neighboursIn(topology, options.nodes) }]
            : [],
      }),
    operationTimeoutMs: workload === 'lin-kv' ? Math.max(1000, 10 * latency) : 5000,
    minOperations: 1,
    // There is no quiet phase, because its additional operations would distort the number of messages per operation for
    // a program that gossips periodically.
    quietMs: 0,
    stricterThan: {
      tool: 'Maelstrom',
      // These two rules are not stricter than Maelstrom, which also fails a run if a node has exited or if an echo gets
      // no proper reply.
      rules: RULES.filter((rule) => rule !== 'crashes' && (rule !== 'protocol' || workload !== 'echo')),
    },
  };
}
