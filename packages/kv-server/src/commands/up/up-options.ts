import { z } from 'zod';

import { fileShape } from '../../config/configuration.ts';
import {
  check,
  commandFor,
  described,
  factsOf,
  readFlags,
  type Given,
  type Mistake,
} from '../../config/option-reader.ts';
import { path, truth, wholeNumber } from '../../config/option-types.ts';
import type { OptionName } from '../../config/schema.ts';
import { MAX_NODES, PEER_PORT_OFFSET } from './topology.ts';
import { exampleOf } from '../../config/command-list.ts';

const upSchema = z.strictObject({
  nodes: described(wholeNumber(1, MAX_NODES), {
    description: 'Number of nodes; missing ones are added to an existing cluster',
    placeholder: 'n',
    default: 3,
    defaultText: '3, or all existing nodes',
  }),
  'data-dir': described(path(), {
    description: 'Directory for the data and log files of all nodes',
    placeholder: 'path',
    default: './data',
  }),
  'base-port': described(wholeNumber(1024, 65_000), {
    description: `Client port of the first node; peer ports are ${PEER_PORT_OFFSET} higher`,
    placeholder: 'port',
    default: 7400,
    defaultText: '7400, or as before',
  }),
  ephemeral: described(truth(), {
    description: 'Use a temporary data directory and delete it at the end',
    default: false,
  }),
});

/** The flags of `run` that `up` cannot pass on, by the reason. */
const REFUSED: Readonly<Record<string, readonly (OptionName | 'config')[]>> = {
  'up sets up the members itself': [
    'node-id',
    'cluster',
    'cluster-id',
    'expect',
    'join',
    'join-as',
    'wait-to-be-added',
    'stateful-set',
    'secret-file',
  ],
  'each node needs its own; see --base-port': [
    'listen-clients',
    'listen-peers',
    'listen-lines',
    'listen-health',
    'health-socket',
    'advertise-clients',
    'advertise-peers',
  ],
  'up talks to its nodes without TLS': ['tls-dir', 'require-client-cert'],
  'up reads the logs of its nodes as JSON': ['log-format'],
  'up takes the options of its nodes only as flags': ['config'],
};

type UpValues = z.output<typeof upSchema>;

export interface UpOptions {
  readonly nodes: number;
  readonly basePort: number;
  /**
   * Whether `--nodes` and `--base-port` were given. If they were not, the values of an existing cluster override the
   * defaults.
   */
  readonly given: { readonly nodes: boolean; readonly basePort: boolean };
  readonly dataDirectory: string;
  readonly ephemeral: boolean;
  /** Passed on to every node. */
  readonly nodeFlags: readonly string[];
}

const NAME = 'seaworthy-server up';
const SUMMARY =
  'Starts a local cluster, with one process per node, and shows its state until Ctrl-C. ' +
  'In a terminal, single keys add, stop, start and remove nodes. ' +
  'Other flags of `seaworthy-server run`, such as --history-ms, are passed on to every node.';

export function upHelp(): string {
  const help = described(path(), { description: 'Print this help and exit' });
  const shown = { ...upSchema.shape, 'allowed-origins': fileShape['allowed-origins'], help };
  return commandFor(NAME, SUMMARY, shown).helpInformation() + exampleOf('up');
}

export function readUpOptions(
  argv: readonly string[],
):
  | { readonly ok: true; readonly options: UpOptions }
  | { readonly ok: false; readonly mistakes: readonly Mistake[] } {
  const mistakes: Mistake[] = [];
  const { shape } = upSchema;
  const all = { ...fileShape, ...shape };
  const flags = readFlags(
    commandFor(NAME, SUMMARY, all),
    all,
    argv.filter((word) => word !== '--'),
    mistakes,
  );
  const nodeFlags = [...flags].flatMap(([name, given]) =>
    name in shape ? [] : passedOn(name, given, mistakes),
  );
  const values: Partial<UpValues> = {};
  for (const [name, schema] of Object.entries(shape)) {
    const given = flags.get(name) ?? { value: factsOf(schema).default, source: { kind: 'default' } };
    Object.assign(values, { [name]: check(name, schema, given, mistakes) });
  }
  if (values.ephemeral === true && flags.has('data-dir'))
    mistakes.push('data-dir: cannot be combined with --ephemeral (flag --data-dir)');
  if (mistakes.length > 0) return { ok: false, mistakes };
  const { nodes, ephemeral, 'data-dir': dataDirectory, 'base-port': basePort } = values as UpValues;
  const given = { nodes: flags.has('nodes'), basePort: flags.has('base-port') };
  return { ok: true, options: { nodes, basePort, given, dataDirectory, ephemeral, nodeFlags } };
}

/** Checks a flag of `run` before any node starts, and returns it as one word. */
function passedOn(name: string, given: Given, mistakes: Mistake[]): string {
  const why = Object.entries(REFUSED).find(([, names]) => names.includes(name as OptionName))?.[0];
  if (why === undefined) check(name, fileShape[name as OptionName], given, mistakes);
  else mistakes.push(`--${name}: cannot be passed on to the nodes: ${why}`);
  return given.value === true ? `--${name}` : `--${name}=${String(given.value)}`;
}
