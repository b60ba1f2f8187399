import { impliesLevel, ISOLATION_LEVELS } from '@seaworthy/porcupine/internal';
import { z } from 'zod';

import { ChaosError, messageOf } from '../errors.ts';
import { REQUESTS } from '../runner/clients/maelstrom/requests.ts';
import { faultsNamed } from '../runner/nemesis/faults/index.ts';
import { LEAD_MS, TAIL_MS } from '../runner/nemesis/planning/timetable.ts';
import type { Output } from '../runner/run/output/progress.ts';
import { list, SETTINGS, whole } from '../runner/run/setup/settings.ts';
import { maelstromSchema, MAX_PROGRAMS } from '../runner/test-file/maelstrom.ts';
import type { TestDefinition } from '../runner/test-file/test-definition.ts';
import { builtInWorkload } from '../runner/workloads/resolve-workload.ts';
import type { Workload } from '../runner/workloads/workload.ts';
import { definedOf } from '../util/defined-of.ts';
import { readTextFile } from '../util/read-text-file.ts';
import { quoteForShell } from '../util/shell-words.ts';
import { sum } from '../util/sum.ts';
import { describeUnknown } from '../util/unknown-names.ts';
import { findPath } from './files.ts';
import { DEFAULTS } from './maelstrom-flags.ts';
import { levelsOfModels } from './maelstrom-models.ts';
import { faultsOf, flagOf, FLAGS, readSettings, toFlags, type RunSettings } from './options.ts';
import { planOf } from './run-command.ts';
import type { Series } from './series.ts';

const SHARE = 'expected total, or a number from 0 to 1';
const RATE = 'expected operations per second, from 0 to 100000';
const WORKLOADS = Object.keys(REQUESTS);

/** The flags that `run` does not have, or interprets differently. */
const schema = maelstromSchema.pick({ latency: true, latencyDist: true, topology: true }).extend({
  bin: z.string().min(1, 'expected a program'),
  workload: z
    .enum(WORKLOADS, { error: ({ input }) => describeUnknown('workload', String(input), WORKLOADS) })
    .default(DEFAULTS.workload),
  nodeCount: whole(1, MAX_PROGRAMS).optional(),
  nodes: list.default([]),
  node: list.default([]),
  nodesFile: z.string().optional(),
  rate: z.coerce.number(RATE).min(0, RATE).max(100_000, RATE).default(DEFAULTS.rate),
  concurrency: z
    .string()
    .regex(/^[1-9]\d*n?$/, 'expected a number such as 10, or 2n')
    .default(DEFAULTS.concurrency),
  availability: z
    .preprocess(
      (given) => (given === 'total' ? 1 : given),
      z.coerce.number(SHARE).min(0, SHARE).max(1, SHARE),
    )
    .optional(),
  consistencyModels: z
    .preprocess((given) => list.parse(given), z.array(z.string()).min(1))
    .default([DEFAULTS.consistencyModels]),
  keyCount: SETTINGS.keys.optional(),
  maxTxnLength: whole(1, 1000).default(DEFAULTS.maxTxnLength),
  maxWritesPerKey: whole(1, 1_000_000).default(DEFAULTS.maxWritesPerKey),
  nemesisInterval: z.coerce
    .number('expected seconds')
    .positive('expected seconds, above 0')
    .default(DEFAULTS.nemesisInterval),
  leaveDbRunning: z.boolean().optional(),
  logStderr: z.boolean().optional(),
  logNetSend: z.boolean().optional(),
  logNetRecv: z.boolean().optional(),
});

type Flags = z.output<typeof schema>;

const IGNORED = ['ssh', 'username', 'password', 'sshPrivateKey', 'strictHostKeyChecking', 'loggingJson'];
/** The shortest fault interval that the nemesis plans, in seconds. */
const LEAST_INTERVAL = 2;

/** The test that the flags of `maelstrom test` describe. */
export async function seriesOfMaelstrom(
  args: readonly string[],
  given: Readonly<Record<string, unknown>>,
  output: Output,
): Promise<Series> {
  const entries = Object.entries(given).filter(([name]) => !IGNORED.includes(name));
  const own = Object.fromEntries(entries.filter(([name]) => name in schema.shape));
  const settings = readSettings(Object.fromEntries(entries.filter(([name]) => !(name in own))), FLAGS);
  const parsed = schema.safeParse(own);
  if (!parsed.success)
    throw new ChaosError(
      'bad_arguments',
      parsed.error.issues.map(({ path, message }) => `${flagOf(String(path[0]))}: ${message}`).join('\n'),
    );
  const stored = await planOf(settings);
  const test = await testOf(args, parsed.data, settings, output);
  const rest = args.length === 0 ? [] : ['--', ...args.map(quoteForShell)];
  const commandFor = (again: RunSettings): string =>
    ['seaworthy-chaos test', ...toFlags({ ...own, ...again }), ...rest].join(' ');
  return { test, settings, stored, commandFor };
}

async function testOf(
  args: readonly string[],
  flags: Flags,
  settings: RunSettings,
  output: Output,
): Promise<TestDefinition> {
  const { latency, latencyDist, topology, availability, concurrency, rate } = flags;
  const { name, waive, timeLimit = DEFAULTS.timeLimit } = settings;
  const nodes = flags.nodeCount ?? (await namesOf(flags));
  const count = typeof nodes === 'number' ? nodes : nodes.length;
  const asked = faultsOf(settings) ?? [];
  const nemesis = asked.filter((fault) => count > 1 || fault !== 'partition');
  if (nemesis.length < asked.length)
    output.write('One node cannot be partitioned, so this run has no partition.\n');
  if (flags.leaveDbRunning === true)
    output.write(
      '--leave-db-running has no effect: a node can talk only to the runner, so it exits when the runner does. Its log is kept.\n',
    );
  const logged = { stderr: flags.logStderr, send: flags.logNetSend, recv: flags.logNetRecv };
  const log = (['stderr', 'send', 'recv'] as const).filter((what) => logged[what]);
  return {
    maelstrom: { bin: [findPath(flags.bin), ...args], log, ...definedOf({ latency, latencyDist, topology }) },
    workload: { ...workloadOf(flags), ...(rate === 0 && { generator: [] }) },
    rate: rate || 1,
    nodes,
    nemesis,
    timeLimit,
    interval: Math.max(
      LEAST_INTERVAL,
      Math.min(flags.nemesisInterval, longestInterval(nemesis, timeLimit, flags.nemesisInterval)),
    ),
    concurrency: parseInt(concurrency) * (concurrency.endsWith('n') ? count : 1),
    // Maelstrom demands no availability unless `--availability` asks for it.
    tolerates: settings.tolerates ?? 0,
    ...definedOf({ name, waive, availability, strict: settings.strict }),
  };
}

async function namesOf({ nodes, node, nodesFile }: Flags): Promise<string[]> {
  const read = (path: string): Promise<string> =>
    readTextFile(findPath(path)).catch((cause: unknown) => {
      throw new ChaosError('bad_arguments', `--nodes-file: ${messageOf(cause)}`, { cause });
    });
  const listed = nodesFile === undefined ? [] : ((await read(nodesFile)).match(/\S+/g) ?? []);
  const names = [...listed, ...nodes, ...node];
  return names.length > 0 ? names : DEFAULTS.nodes.split(',');
}

/**
 * The longest interval at which every named fault and each sequence fits once, and partitions occur as often as in
 * Maelstrom. In Maelstrom, the first partition begins at once, and another follows every two intervals. In this runner,
 * a fault and its gap take one and a half intervals.
 */
function longestInterval(names: readonly string[], timeLimit: number, asked: number): number {
  const furtherPartitions = names.includes('partition') ? Math.ceil(timeLimit / (2 * asked) - 0.5) : 0;
  const long = faultsNamed(names).filter(
    ({ extraMs = 0, facilities }) => extraMs > 0 && facilities === undefined,
  );
  const usableMs = 1000 * timeLimit - LEAD_MS - TAIL_MS - sum(long.map(({ extraMs = 0 }) => extraMs));
  return Math.floor(usableMs / (1500 * Math.max(1, names.length + long.length + furtherPartitions)));
}

function workloadOf({
  workload: name,
  keyCount,
  maxTxnLength,
  maxWritesPerKey,
  consistencyModels,
}: Flags): Workload {
  const keys = definedOf({ keys: keyCount });
  const logs = { ...keys, writesPerKey: maxWritesPerKey };
  const levels = levelsOfModels(consistencyModels, name.startsWith('txn-'));
  const isolation = ISOLATION_LEVELS.find((level) => levels.every((asked) => impliesLevel(level, asked)));
  const transactions = { ...logs, ...definedOf({ isolation }), maxSteps: maxTxnLength };
  const options = {
    'lin-kv': keys,
    kafka: logs,
    'txn-list-append': transactions,
    'txn-rw-register': transactions,
  };
  return builtInWorkload(name, options[name as keyof typeof options]) as Workload;
}
