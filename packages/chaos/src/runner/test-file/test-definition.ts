import type { IsolationLevelName } from '@seaworthy/porcupine';
import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { definedOf } from '../../util/defined-of.ts';
import { parseDefinition } from '../../util/parse-definition.ts';
import type { Client } from '../clients/connection.ts';
import { ENVIRONMENT_CHOICES, type EnvironmentChoice } from '../environment/choose-environment.ts';
import type { SystemDescription } from '../environment/define-system.ts';
import type { SshOptions } from '../environment/ssh/ssh-options.ts';
import type { SystemUnderTest } from '../environment/system.ts';
import type { Rule } from '../history/run-notes.ts';
import type { Nemesis } from '../nemesis/interface/nemesis.ts';
import type { NemesisOptions } from '../nemesis/make-nemesis.ts';
import { nodesUpTo, SETTINGS, whole } from '../run/setup/settings.ts';
import type { MaelstromWorkloadName } from '../workloads/maelstrom/index.ts';
import { isolationLevel } from '../workloads/options.ts';
import type { WorkloadDefinition } from '../workloads/workload.ts';
import type { BuiltInWorkloadName } from '../workloads/workloads.ts';
import { maelstromSchema, MAX_PROGRAMS, type MaelstromOptions } from './maelstrom.ts';

/** A number of seconds, or a text such as `'90s'` or `'6h'`. */
export type Duration = number | string;

/** A signature that every function of this many parameters has, and that no call matches. */
type Overload<Parameters extends never[]> = <_Generic>(...parameters: Parameters) => unknown;

/**
 * Lets the functions of an inline system take their parameter types from `SystemDescription`. TypeScript infers no
 * parameter types if two members of a union offer different types. But it skips a member that has both a generic and a
 * plain overload. A function that has more parameters than its counterpart in `SystemDescription` still takes the types
 * of `SystemUnderTest`.
 */
type WithoutContextualTypes = {
  command: Overload<[never]>;
  status: Overload<[never, never]> | Overload<[never, never, never]>;
  setUp?: Overload<[never]> | Overload<[never, never]>;
  form?: Overload<[never, never]>;
};

/** A whole test. Relative paths start at the working directory. */
export interface TestDefinition<Port extends string = string> {
  /** Names the folder of its runs. Default: system and workload. */
  readonly name?: string;
  /** Optional with `compose`. */
  readonly system?: SystemDescription<Port> | (WithoutContextualTypes & SystemUnderTest);
  /**
   * A function, or a program that communicates in JSON lines. A program is given as its path, or as a list of the path
   * and the arguments. Required unless `maelstrom` is set.
   */
  readonly client?: Client<Port> | string | readonly string[];
  /** The nodes are processes of this program. It takes the place of `system` and `client`. */
  readonly maelstrom?: MaelstromOptions;
  readonly workload: BuiltInWorkloadName | MaelstromWorkloadName | WorkloadDefinition;
  /** The level that the system promises, for the workloads `list-append`, `rw-register` and `bank`. */
  readonly isolation?: IsolationLevelName;
  /** Names of faults and of their groups, and faults of your own. Default: the faults that the run's goals need. */
  readonly nemesis?: NonNullable<NemesisOptions['faults']> | Nemesis;
  /**
   * The number of nodes or their names, optionally by role. With `compose`, the names are names of services. Default:
   * 3, or one node for each host of `ssh`.
   */
  readonly nodes?: number | readonly string[] | Readonly<Record<string, number | readonly string[]>>;
  /** The roles whose nodes clients connect to. Required if there are several roles. */
  readonly clientRoles?: readonly string[];
  /** The roles whose nodes faults aim at. Default: all. */
  readonly faultRoles?: readonly string[];
  /** With `compose`: the service in whose container the client program runs. Default: it runs on this computer. */
  readonly clientService?: string;
  /** The nodes are services of this compose file, or of these merged files. */
  readonly compose?: string | readonly string[];
  /** With `compose`: the clients' port inside the containers. */
  readonly port?: number;
  /** With `compose`: the services that may reach outside the run. Default: none. */
  readonly allowOutside?: readonly string[];
  /**
   * With `compose`: the services that prepare the system and then exit. All others keep running. Default: the runner
   * guesses.
   */
  readonly setUpServices?: readonly string[];
  /** The nodes run on these machines. */
  readonly ssh?: SshOptions;
  /** Where the nodes run without `compose` and `ssh`. Default `auto`. */
  readonly env?: EnvironmentChoice;
  /**
   * How long faults are injected. By default, they are injected until the goals of the run are met. If `nemesis` is
   * set, the default is 6 s for each kind of fault, and at least 30 s.
   */
  readonly timeLimit?: Duration;
  /** Gives the run further goals and about fifteen minutes, for rare bugs. Default false. */
  readonly thorough?: boolean;
  /** Once every node runs the second of the system's `versions`, the run takes them back to the first. Default false. */
  readonly rollback?: boolean;
  /** The approximate length of a fault, and also of the gap after it. Default 3 s. */
  readonly interval?: Duration;
  /** The maximum number of simultaneous faults. Default 1. */
  readonly overlap?: number;
  /** Operations per second, in total. Default 100. */
  readonly rate?: number;
  /** Client processes. Default: three for each node. */
  readonly concurrency?: number;
  /** Default: random. */
  readonly seed?: number;
  /** How many keys are in use at a time. */
  readonly keys?: number;
  /** With fewer successful operations, the verdict is `unknown`. Default: a quarter of the planned operations. */
  readonly minOperations?: number;
  /** The rules that the system does not promise to keep. The verdict names them. */
  readonly waive?: readonly Rule[];
  /** Default true. If false, a run that is inconclusive only because of an open question is valid, and lists it. */
  readonly strict?: boolean;
  /**
   * How many nodes may be down or cut off while the system still accepts writes. It may be 0. Without it, a run in
   * which writes stopped although most nodes were healthy is inconclusive.
   */
  readonly tolerates?: number;
  /** The share of the operations that must succeed, from 0 to 1. By default, the system makes no such promise. */
  readonly availability?: number;
  /** The size of a node's disk under disk faults, in MiB. */
  readonly diskSize?: number;
  /** The timeout of an operation. Default 2000. */
  readonly operationTimeoutMs?: number;
  /** How long the cluster may take to start, and to recover at the end. Default 30,000. */
  readonly startTimeoutMs?: number;
  /** The deadline of each call of a function of the system or of a fault. Default 60,000. */
  readonly callTimeoutMs?: number;
}

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null;
const isTexts = (value: unknown): boolean => [value].flat().every((word) => typeof word === 'string');
const milliseconds = whole(1, 86_400_000);

/** The parts are validated by the functions that make use of them. */
const schema = z
  .strictObject({
    ...SETTINGS,
    system: z.custom(isObject, 'expected an object such as { name, ports, command }'),
    nemesis: z.custom(isObject, "expected a list of faults, such as ['partition', 'kill']"),
    compose: z.custom(isTexts, 'expected the path of a compose file'),
    allowOutside: z.array(z.string(), "expected the names of services, such as ['app']"),
    setUpServices: z.array(z.string(), "expected the names of services, such as ['migrate']"),
    ssh: z.looseObject({ hosts: z.array(z.string()) }, "expected an object such as { hosts: ['db1'] }"),
    isolation: isolationLevel,
    rollback: z.boolean('expected true or false'),
    env: z.enum(ENVIRONMENT_CHOICES),
    availability: z.number().min(0).max(1),
    maelstrom: maelstromSchema,
    operationTimeoutMs: milliseconds,
    startTimeoutMs: milliseconds,
    callTimeoutMs: milliseconds,
  })
  .partial()
  .extend({
    client: z.custom(
      (value) => typeof value === 'function' || isTexts(value),
      'expected a function, or the path of a program',
    ),
    workload: z.custom(
      (value) => typeof value === 'string' || isObject(value),
      'expected the name of a workload, or an object such as { name, generator, checker }',
    ),
  });

/** A definition with its durations in seconds, and each node that has a role as `role=name`. */
export type ParsedTest = Omit<TestDefinition, 'timeLimit' | 'interval' | 'nodes'> & {
  readonly nodes?: number | readonly string[];
  readonly timeLimit?: number;
  readonly interval?: number;
};

/** Throws `bad_arguments` with every mistake. */
export function parseTest(definition: TestDefinition): ParsedTest {
  if ((definition as Partial<TestDefinition> | undefined)?.maelstrom !== undefined)
    return parseMaelstromTest(definition);
  const test = parseDefinition('test', schema, definition) as ParsedTest;
  const conflict = findMisplacement(test) ?? findConflict(test);
  if (conflict !== undefined) throw new ChaosError('bad_arguments', conflict);
  return test;
}

function parseMaelstromTest(definition: TestDefinition): ParsedTest {
  const { nodes: _nodes, startTimeoutMs: _start, ...places } = PLACEMENT;
  const absent = z.undefined('cannot be combined with maelstrom').optional();
  const refused = Object.fromEntries(
    [...Object.keys(places), 'client', 'clientService'].map((name) => [name, absent]),
  );
  return parseDefinition(
    'test',
    schema.extend({ ...refused, nodes: nodesUpTo(MAX_PROGRAMS).optional() }),
    definition,
  ) as ParsedTest;
}

const PLACEMENT = {
  system: true,
  nodes: true,
  compose: true,
  port: true,
  allowOutside: true,
  setUpServices: true,
  ssh: true,
  env: true,
  diskSize: true,
  startTimeoutMs: true,
} as const;

/** The fields that say what runs, and where. */
export type PlacementField = keyof typeof PLACEMENT;
export type Placement = Pick<ParsedTest, PlacementField>;

/** Validates only the placement fields and the additional fields in `more`. Throws `bad_arguments`. */
export function parsePlacement(what: string, given: unknown, more: z.ZodRawShape): Placement {
  const placement = parseDefinition(what, schema.pick(PLACEMENT).extend(more), given) as Placement;
  const conflict = findMisplacement(placement);
  if (conflict !== undefined) throw new ChaosError('bad_arguments', conflict);
  return placement;
}

const NEEDS_SERVICES = 'nodes: with compose, expected the names of its services';

function findConflict({ compose, nodes, client, clientService }: ParsedTest): string | undefined {
  if (clientService !== undefined && (compose === undefined || typeof client === 'function'))
    return 'clientService: requires compose, and a program as the client';
  return compose !== undefined && nodes === undefined ? NEEDS_SERVICES : undefined;
}

function findMisplacement({
  system,
  compose,
  ssh,
  env,
  nodes,
  port,
  allowOutside,
  setUpServices,
}: Placement): string | undefined {
  const places = Object.keys(definedOf({ compose, ssh, env }));
  if (places.length > 1) return `expected one of ${places.join(' and ')}, found both`;
  if (compose !== undefined) return typeof nodes === 'number' ? NEEDS_SERVICES : undefined;
  if (system === undefined) return 'expected a system, or a compose file';
  const [stray] = Object.keys(definedOf({ allowOutside, port, setUpServices }));
  return stray && `${stray}: requires compose`;
}
