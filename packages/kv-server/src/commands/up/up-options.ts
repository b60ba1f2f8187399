import { z } from 'zod';

import {
  check,
  commandFor,
  described,
  factsOf,
  readFlags,
  type Mistake,
} from '../../config/option-reader.ts';
import { origins, path, truth, wholeNumber } from '../../config/option-types.ts';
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
  'allowed-origins': described(origins(), {
    description: 'Origins whose web pages may use the cluster, such as http://localhost:5173',
    placeholder: 'origins',
    default: '',
    defaultText: 'none',
  }),
  ephemeral: described(truth(), {
    description: 'Use a temporary data directory and delete it at the end',
    default: false,
  }),
});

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
  'In a terminal, single keys add, stop, start and remove nodes.';

export function upHelp(): string {
  const help = described(path(), { description: 'Print this help and exit' });
  return commandFor(NAME, SUMMARY, { ...upSchema.shape, help }).helpInformation() + exampleOf('up');
}

export function readUpOptions(
  argv: readonly string[],
):
  | { readonly ok: true; readonly options: UpOptions }
  | { readonly ok: false; readonly mistakes: readonly Mistake[] } {
  const mistakes: Mistake[] = [];
  const { shape } = upSchema;
  const flags = readFlags(commandFor(NAME, SUMMARY, shape), shape, argv, mistakes);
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
  const allowed = (values as UpValues)['allowed-origins'];
  const nodeFlags = allowed.length === 0 ? [] : ['--allowed-origins', allowed.join()];
  return { ok: true, options: { nodes, basePort, given, dataDirectory, ephemeral, nodeFlags } };
}
