import { writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { inspect } from 'node:util';

import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { definedOf } from '../../util/defined-of.ts';
import { functionSchema, parseDefinition } from '../../util/parse-definition.ts';
import { describeUnknown } from '../../util/unknown-names.ts';
import { endpointOf, type Endpoint } from './endpoint.ts';
import type { NodeAddress } from './environment.ts';
import { checkLogPatterns, type LogPatterns } from './logs/log-patterns.ts';
import { STOP_SIGNALS, type StopSettings } from './stop-settings.ts';
import type {
  Leadership,
  NodeActions,
  NodeCommand,
  NodeContext,
  NodeLocation,
  NodeStatus,
  PortSpec,
  Requirement,
  RunningNode,
  SystemUnderTest,
  Version,
} from './system.ts';
import { versionsSchema } from './versions.ts';

/**
 * The information from which a node's command line is built. The node must listen at `host`, on the port numbers in
 * `ports`.
 */
export interface SystemNode<Port extends string = string> extends NodeLocation<Port> {
  /** Its position in `nodes`. */
  readonly index: number;
  /** Exists, belongs to the system's user, and survives kills and restarts. */
  readonly dataDir: string;
  /** All nodes, this one included, as this node reaches them. */
  readonly nodes: readonly NodeLocation<Port>[];
}

export interface SetUpActions extends NodeActions {
  run(argv: Words, options?: { readonly input?: string }): Promise<string>;
  /** Writes a file; a relative path starts at the node's `dataDir`. */
  write(path: string, text: string): Promise<void>;
}

/** What a node says about itself. */
export interface SystemStatus {
  readonly isLeader?: boolean;
  /** Declares that the node refuses all clients by design, as a follower does if only the leader serves. */
  readonly isStandby?: boolean;
  /** If several nodes claim to lead, the one with the highest term is the leader. */
  readonly term?: number;
  readonly clock?: NonNullable<NodeStatus['clock']>;
}

/** A program and its arguments. */
export type Words = readonly (string | number)[];

/** How the nodes of a system, or the nodes of one role, are started and asked for their status. */
export interface RoleDefinition<Port extends string = string> {
  /**
   * The ports of a node by name, the clients' port first: a TCP port, or a UDP port as `'53/udp'`.
   * With a compose file it may be empty; each node then has the ports of its service.
   */
  readonly ports?: Readonly<Record<Port, number | `${number}/${'tcp' | 'udp'}`>>;
  /** The command that runs a node. Not needed with a compose file. */
  command?(node: SystemNode<Port>): Words | (Omit<NodeCommand, 'argv'> & { readonly argv: Words });
  /**
   * A run starts the nodes on the first version, and upgrades them to the second. A role with its own `command` does
   * not inherit them.
   */
  readonly versions?: readonly [DescribedVersion<Port>, DescribedVersion<Port>];
  /** Called before the first start of a node. Earlier nodes are already running. */
  setUp?(node: SystemNode<Port> & SetUpActions): unknown;
  /** Asks a node; rejects if it does not answer. Default: a node is up while it listens on its first port. */
  status?(node: Endpoint<Port>, signal: AbortSignal): Promise<SystemStatus | void>;
}

type DescribedVersion<Port extends string> = Omit<Version, 'command'> & Pick<RoleDefinition<Port>, 'command'>;

interface Role extends Omit<RoleDefinition, 'ports'> {
  /** `none` declares a worker that listens on no port, whatever ports the system has or a compose service exposes. */
  readonly ports?: NonNullable<RoleDefinition['ports']> | 'none';
}

/** A system under test. */
export interface SystemDescription<Port extends string = string>
  extends RoleDefinition<Port>, Partial<StopSettings> {
  readonly name: string;
  /**
   * The settings that differ between the roles in the test's `nodes`. A role inherits every field that it omits from
   * the system.
   */
  readonly roles?: Readonly<Record<string, Role>>;
  /** Forms the cluster. Called once, when all nodes listen and before the runner waits for a leader. */
  form?(nodes: readonly RunningNode<Port>[], signal: AbortSignal): unknown;
  /** Default: `elected` with `status`, else `none`. With `fixed` and no `status`, the first node is the primary. */
  readonly leadership?: Leadership;
  /** The user that runs a node if it would otherwise run as root. */
  readonly user?: string;
  /** The programs that must be installed, each with the command that installs it. */
  readonly requires?: Readonly<Record<string, string>>;
  /** The lines that no node may log, and those that some node should log. */
  readonly logs?: LogPatterns;
  /** Set this if nodes tell each other their addresses. A run behind proxies is then refused before a node starts. */
  readonly needsOwnAddress?: boolean;
  /**
   * `node` declares a Node.js program that reads the time only through JavaScript, so that its clock faults need no
   * libfaketime. Default `native`.
   */
  readonly runtime?: 'node' | 'native';
  /** The clocks that `clock-jump` and `clock-drift` move. Default `wall`, since leases may rely on a monotonic clock. */
  readonly clocks?: 'wall' | 'wall-and-monotonic';
  /** How long the system takes to notice a failure. The size of clock skews is derived from it. Default 1000. */
  readonly electionTimeoutMs?: number;
}

/** A system that declares its ports at the top level, and not in its roles. */
export interface SystemDefinition<Port extends string = string> extends SystemDescription<Port> {
  readonly ports: NonNullable<RoleDefinition<Port>['ports']>;
}

const PORT = "expected a port such as 6379 or '53/udp'";

const portSchema = z
  .union([z.number(), z.string()], PORT)
  .transform((given) => /^(\d+)(?:\/(tcp|udp))?$/.exec(String(given)))
  .transform((parts): PortSpec => ({
    port: Number(parts?.[1]),
    protocol: parts?.[2] === 'udp' ? 'udp' : 'tcp',
  }))
  .refine(({ port }) => port >= 1 && port <= 65_535, PORT);

const roleSchema = z.strictObject({
  ports: z
    // A port name must start with a letter, because JavaScript orders numeric keys first, which would change which port
    // is the clients' port.
    .record(z.string().regex(/^[A-Za-z]/), portSchema, 'expected ports by name, such as { client: 6379 }')
    .optional(),
  command: functionSchema.optional(),
  versions: versionsSchema,
  setUp: functionSchema.optional(),
  status: functionSchema.optional(),
});

/** Reads `none` as null. With a union schema instead, the error message would not say which port is invalid. */
const rolePortsSchema = z
  .preprocess((given) => (given === 'none' ? null : given), roleSchema.shape.ports.nullable())
  .optional();

const schema = roleSchema.extend({
  name: z.string().min(1),
  roles: z.record(z.string(), roleSchema.extend({ ports: rolePortsSchema })).default({}),
  form: functionSchema.optional(),
  leadership: z.enum(['elected', 'fixed', 'none']).optional(),
  user: z.string().min(1).optional(),
  requires: z.record(z.string(), z.string()).default({}),
  logs: z.unknown().optional(),
  needsOwnAddress: z.boolean().optional(),
  runtime: z.enum(['node', 'native']).default('native'),
  clocks: z.enum(['wall', 'wall-and-monotonic']).optional(),
  stopSignal: z.enum(STOP_SIGNALS).optional(),
  stopGraceMs: z.number().min(0).max(600_000).optional(),
  electionTimeoutMs: z.number().positive().default(1000),
});

/** Makes a system from its description. Throws `bad_arguments` if that is invalid. */
export function defineSystem<Port extends string>(definition: SystemDescription<Port>): SystemUnderTest {
  const own = definition as SystemDescription;
  const parsed = parseDefinition('system', schema, own);
  const { name, user, requires, runtime, electionTimeoutMs, roles } = parsed;
  checkLogPatterns(own.logs);
  const names = Object.keys(roles);
  const portsOf = (role = ''): SystemUnderTest['ports'] => {
    const ports = roles[role]?.ports === null ? {} : (roles[role]?.ports ?? parsed.ports ?? {});
    return Object.keys(ports).length > 0 ? ports : undefined;
  };
  const kinds = names.length > 0 ? names : [''];
  const hasCommand = (role: string): boolean =>
    [ownerOf(own, role, 'command'), ...(describedVersionsOf(own, role) ?? [])].some(
      (one) => one.command !== undefined,
    );
  const isPortless = (role = ''): boolean =>
    roles[role]?.ports === null || (hasCommand(role) && portsOf(role) === undefined);
  if (kinds.some(hasCommand) && !kinds.some(portsOf))
    throw new ChaosError(
      'bad_arguments',
      `system${names.length > 0 ? `.roles.${names[0]}` : ''}.ports: expected ports by name, such as { client: 6379 }; a worker may listen on no port, but it needs a role beside one that clients connect to`,
    );
  // With a compose file, a role that declares no ports uses the ports of its services. It must not inherit the ports of
  // another role.
  const ports = kinds.every((role) => portsOf(role) ?? hasCommand(role))
    ? kinds.map((role) => portsOf(role)).find(Boolean)
    : undefined;
  const rolesWithoutStatus = kinds.filter(
    // The system's `status` would ask a worker at a port that it does not have.
    (role) => (isPortless(role) ? roles[role] : ownerOf(own, role, 'status'))?.status === undefined,
  );
  const hasStatus = rolesWithoutStatus.length < kinds.length;
  const { leadership = hasStatus ? 'elected' : 'none' } = own;
  if (leadership === 'elected' && !hasStatus)
    throw new ChaosError(
      'bad_arguments',
      'system: the leadership `elected` needs `status`, to find the leader',
    );
  return {
    name,
    runtime,
    ...definedOf({ clocks: parsed.clocks, stopSignal: parsed.stopSignal, stopGraceMs: parsed.stopGraceMs }),
    electionTimeoutMs,
    leadership,
    hasStatus,
    ...(ports && { ports }),
    ...(user === undefined ? {} : { user }),
    ...(own.logs && { logs: own.logs }),
    ...(own.form && { form: own.form.bind(own) }),
    requires: Object.entries(requires).map(([program, install]): Requirement => ({ program, install })),
    ...startersOf(own, new Map()),
    ...(own.versions && { versions: toVersions(own, own.versions, new Map()) }),
    status: async (clientUrl, signal, node = { id: clientUrl, clientUrl }) =>
      await askNode(own, node, signal),
    forRoles: (byNode) => {
      checkRoles(names, [...byNode.values()]);
      if (byNode.size === 0) return {};
      return {
        ...startersOf(own, byNode),
        versionsOf: versionsByNode(own, byNode),
        rolesWithoutStatus,
        isPortless: (node) => isPortless(byNode.get(node)),
        portsOf: (node) => roles[byNode.get(node) ?? '']?.ports ?? portsOf(),
        // Supply the node's role here, because an environment reads clocks through `status` and does not know the
        // roles.
        status: async (clientUrl, signal, node = { id: clientUrl, clientUrl }) =>
          await askNode(own, { ...definedOf({ role: byNode.get(node.id) }), ...node }, signal),
      };
    },
  };
}

/** The role if it defines this function, and otherwise the system. */
function ownerOf(system: SystemDescription, role: string | undefined, field: keyof RoleDefinition): Role {
  const definition = system.roles?.[role ?? ''];
  return definition?.[field] === undefined ? system : definition;
}

function describedVersionsOf(system: SystemDescription, role = ''): Role['versions'] {
  const own = system.roles?.[role];
  return own?.versions ?? (own?.command === undefined ? system.versions : undefined);
}

function toVersions(
  own: SystemDescription,
  [first, second]: NonNullable<Role['versions']>,
  byNode: ReadonlyMap<string, string>,
): [Version, Version] {
  const toVersion = ({ command, ...rest }: typeof first): Version => ({
    ...rest,
    ...(command && { command: (context) => readCommand(command(systemNodeOf(own, context, byNode))) }),
  });
  return [toVersion(first), toVersion(second)];
}

/** Nodes that share a declaration of versions get the same object. */
function versionsByNode(
  own: SystemDescription,
  byNode: ReadonlyMap<string, string>,
): NonNullable<SystemUnderTest['versionsOf']> {
  const made = new Map<object, [Version, Version]>();
  return (node) => {
    const described = describedVersionsOf(own, byNode.get(node));
    return described && made.getOrInsertComputed(described, () => toVersions(own, described, byNode));
  };
}

function checkRoles(defined: readonly string[], used: readonly string[]): void {
  if (defined.length === 0) return;
  const unknown = used.find((role) => !defined.includes(role));
  if (unknown !== undefined)
    throw new ChaosError(
      'bad_arguments',
      `nodes: ${describeUnknown('role', unknown, defined)}; system.roles must have every role, if only as {}`,
    );
  if (used.length === 0)
    throw new ChaosError(
      'bad_arguments',
      `nodes: expected them by role, such as { ${defined.map((role) => `${role}: 3`).join(', ')} }`,
    );
}

async function askNode(own: SystemDescription, node: NodeAddress, signal: AbortSignal): Promise<NodeStatus> {
  const answer = await ownerOf(own, node.role, 'status').status?.(endpointOf(node), signal);
  const { isLeader, isStandby, term = 0, clock } = answer ?? {};
  const role = isLeader ? 'leader' : isStandby ? 'standby' : 'member';
  return { node: node.id, role, term, ...(clock && { clock }) };
}

function startersOf(
  own: SystemDescription,
  byNode: ReadonlyMap<string, string>,
): Pick<SystemUnderTest, 'setUp' | 'command'> {
  const setUp = async (context: NodeContext, actions: NodeActions): Promise<void> => {
    await ownerOf(own, byNode.get(context.id), 'setUp').setUp?.({
      ...systemNodeOf(own, context, byNode),
      run: (argv, options) => actions.run(argv.map(String), options),
      write: async (path, input) => {
        // A drive letter means that the node is a local process on Windows, where there is no `sh`, so write the file
        // directly.
        if (/^[a-z]:/i.test(context.dataDir)) await writeFile(resolve(context.dataDir, path), input);
        else await actions.run(['sh', '-c', 'cat > "$1"', 'sh', path], { input });
      },
    });
  };
  return {
    ...([own, ...Object.values(own.roles ?? {})].some((each) => each.setUp !== undefined) && { setUp }),
    command: (context) => {
      const owner = ownerOf(own, byNode.get(context.id), 'command');
      if (owner.command === undefined)
        throw new ChaosError('bad_arguments', `the system ${own.name} has no command`);
      return readCommand(owner.command(systemNodeOf(own, context, byNode)));
    },
  };
}

function systemNodeOf(
  { name: system, needsOwnAddress }: SystemDescription,
  { id, dataDir, nodes: locations = [] }: NodeContext,
  byNode: ReadonlyMap<string, string>,
): SystemNode {
  const nodes = locations.map((node) => ({ ...node, ...definedOf({ role: byNode.get(node.id) }) }));
  const index = nodes.findIndex((node) => node.id === id);
  const self = nodes[index];
  if (self === undefined)
    throw new ChaosError(
      'environment_unavailable',
      `this environment does not provide the ports of ${system}`,
    );
  if (needsOwnAddress && nodes.some((node) => node !== self && node.host === self.host))
    throw new ChaosError(
      'environment_unavailable',
      `each node of ${system} needs an address of its own, which it cannot have behind proxies; ${namespacesRemedy()}, or run it in Docker with --compose, or on machines with --ssh`,
    );
  return { ...self, index, dataDir, nodes };
}

function namespacesRemedy(): string {
  return process.platform === 'linux'
    ? 'use --env namespaces, with sudo or with user namespaces allowed (on Ubuntu: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0)'
    : 'use Linux, as in WSL 2 or a virtual machine';
}

/** Validates a command at run time, since a test may be written in plain JavaScript. */
function readCommand(given: unknown): NodeCommand {
  const command = (Array.isArray(given) ? { argv: given } : given) as NodeCommand | undefined;
  const words: unknown = command?.argv;
  if (!Array.isArray(words) || !words.every((word) => ['string', 'number'].includes(typeof word)))
    throw new TypeError(`it must return a list of strings, or { argv, env }; found ${inspect(given)}`);
  return { ...command, argv: words.map(String) };
}
