import { Option, type Command } from 'commander';

import { REQUESTS } from '../runner/clients/maelstrom/requests.ts';
import { TOPOLOGY_NAMES } from '../runner/clients/maelstrom/topologies.ts';
import { LATENCY_DISTRIBUTIONS } from '../runner/environment/stdio/message-links.ts';
import { addSeriesFlags } from './run-flags.ts';

/** Maelstrom's default settings. */
export const DEFAULTS = {
  workload: 'lin-kv',
  nodes: 'n1,n2,n3,n4,n5',
  timeLimit: 60,
  rate: 5,
  concurrency: '1n',
  nemesisInterval: 10,
  consistencyModels: 'strict-serializable',
  maxTxnLength: 4,
  maxWritesPerKey: 16,
} as const;

/**
 * Maelstrom inherits these flags from Jepsen. None of them changes a test, and even in Maelstrom only the first two
 * have any effect.
 */
const WITHOUT_EFFECT = [
  '--leave-db-running',
  '--logging-json',
  '--no-ssh',
  '--username <name>',
  '--password <text>',
  '--ssh-private-key <file>',
  '--strict-host-key-checking',
];

/** Adds the command `test`, which has the flags of `maelstrom test`. */
export function addMaelstromTest(program: Command): Command {
  const command = program
    .command('test')
    .description('Tests a program written for Maelstrom, with the flags of `maelstrom test`.')
    .argument('[arguments...]', 'arguments of the program; put -- before any that begins with a dash')

    .optionsGroup('Nodes:')
    .requiredOption('--bin <program>', 'program that runs a node')
    .option('--node-count <number>', 'number of nodes, named from n0')
    .option('--nodes <names>', `names of the nodes (default: ${DEFAULTS.nodes})`)
    .option('-n, --node <name>', 'name of one node; repeat it for each', (name, all?: string) =>
      all ? `${all},${name}` : name,
    )
    .option('--nodes-file <file>', 'file with one node name per line')
    .option('--log-stderr', 'print what the nodes log')

    .optionsGroup('Workload:')
    .option('-w, --workload <name>', `${Object.keys(REQUESTS).join(', ')} (default: ${DEFAULTS.workload})`)
    .option('--time-limit <seconds>', `duration of the operations (default: ${DEFAULTS.timeLimit})`)
    .option('--rate <number>', `operations per second, in total (default: ${DEFAULTS.rate})`)
    .option(
      '--concurrency <number>',
      `number of clients; 2n is two for each node (default: ${DEFAULTS.concurrency})`,
    )
    .option('--availability <share>', 'share of the operations that must succeed: from 0 to 1, or total')
    .option(
      '--consistency-models <levels>',
      `isolation levels of transactions (default: ${DEFAULTS.consistencyModels})`,
    )
    .option('--key-count <number>', 'number of keys in use at a time')
    .option(
      '--max-txn-length <number>',
      `maximum number of steps in a transaction (default: ${DEFAULTS.maxTxnLength})`,
    )
    .option(
      '--max-writes-per-key <number>',
      `maximum number of writes to one key, for transactions and kafka (default: ${DEFAULTS.maxWritesPerKey})`,
    )
    .option(
      '--topology <name>',
      `topology that the broadcast workload suggests to the nodes: ${TOPOLOGY_NAMES.join(', ')} (default: ${TOPOLOGY_NAMES[0]})`,
    )

    .optionsGroup('Network and faults:')
    .option('--latency <ms>', 'mean delay of a message between servers (default: none)')
    .option(
      '--latency-dist <name>',
      `${LATENCY_DISTRIBUTIONS.join(', ')} (default: ${LATENCY_DISTRIBUTIONS[0]})`,
    )
    .option('--log-net-send', 'print each message as it is sent')
    .option('--log-net-recv', 'print each message as it arrives')
    .option(
      '--nemesis <list>',
      'faults, such as partition, kill, kill-all, pause, loss, duplicate, jitter (which reorders) and sequence (default: none)',
    )
    .option(
      '--nemesis-interval <seconds>',
      `approximate duration of each fault and of the gap after it; shortened if the faults would not fit into the time limit (default: ${DEFAULTS.nemesisInterval})`,
    );
  for (const flags of WITHOUT_EFFECT) command.addOption(new Option(flags).hideHelp());
  return addSeriesFlags(command);
}

/**
 * Repairs flags that have lost a hyphen. Editors and web pages turn `--` into a dash, which people then type as a
 * single hyphen. Maelstrom would treat such a flag as an argument of the nodes or as `-n`, and would run without the
 * requested faults.
 */
export function restoreHyphens(
  { options }: Command,
  args: readonly string[],
  warn: (text: string) => void,
): string[] {
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  return args.map((word, at) => {
    if (at >= end) return word;
    if (options.some(({ long }) => long === `-${word.split('=')[0]}`)) {
      warn(`warning: ${word} lacks a hyphen, and is read as -${word}.`);
      return `-${word}`;
    }
    const [, name] = /^-?[\u2010-\u2015\u2212]+-?([a-z].*)$/.exec(word) ?? [];
    if (name === undefined) return word;
    const flag = `${name.length === 1 ? '-' : '--'}${name}`;
    warn(`warning: ${word} begins with a typographic dash, and is read as ${flag}.`);
    return flag;
  });
}
