// A system may name two versions, each as a command or as an image. Every node starts on the first. An environment
// remembers the version of each node, so that a node which a fault restarts comes back on the version that it ran.
import { isDeepStrictEqual } from 'node:util';

import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { functionSchema } from '../../util/parse-definition.ts';
import type { Environment } from './environment.ts';
import type { NodeCommand, NodeContext, SystemUnderTest, Version, VersionIndex } from './system.ts';

const version = z.strictObject({
  name: z.string().min(1),
  command: functionSchema.optional(),
  image: z.string().min(1).optional(),
});

export const versionsSchema = z
  .tuple([version, version], "expected two versions, such as [{ name: '1.0', command }, { name: '2.0' }]")
  .refine(([first, second]) => first.name !== second.name, 'expected two different names')
  .refine(
    ([first, second]) => first.command !== second.command || first.image !== second.image,
    'expected versions that differ in their command or their image',
  )
  .optional();

/** Undefined for a node that keeps its program. A replica of a compose service is asked for by its service. */
export function versionsOf(system: SystemUnderTest, node: string): SystemUnderTest['versions'] {
  return system.versionsOf === undefined ? system.versions : system.versionsOf(node);
}

/** The nodes whose version a run changes. */
export function versionedNodes({ system, nodes }: Pick<Environment, 'system' | 'nodes'>): string[] {
  return nodes
    .filter(({ id, service = id }) => versionsOf(system, service) !== undefined)
    .map(({ id }) => id);
}

/**
 * Throws `environment_unavailable` if a version is given only in the form that the environment cannot run. Such a node
 * would run the same program twice, and the run would test no upgrade.
 */
export function requireVersionsAs(
  form: 'command' | 'image',
  system: SystemUnderTest,
  nodes: readonly string[],
): void {
  const other = form === 'command' ? 'image' : 'command';
  for (const versions of nodes.map((node) => versionsOf(system, node))) {
    if (versions === undefined) continue;
    const [first, second] = versions;
    const unfit =
      versions.find((one) => one[form] === undefined && one[other] !== undefined) ??
      (first[form] === second[form] ? second : undefined);
    if (unfit === undefined) continue;
    const why = form === 'command' ? 'the nodes run as processes' : 'the nodes run in containers';
    throw new ChaosError(
      'environment_unavailable',
      `the version ${unfit.name} of ${system.name} needs its own \`${form}\`, because ${why}`,
    );
  }
}

/** The version on which each node of one environment starts. */
export class NodeVersions {
  readonly #system: SystemUnderTest;
  readonly #current = new Map<string, VersionIndex>();

  constructor(system: SystemUnderTest) {
    this.#system = system;
  }

  set(node: string, index: VersionIndex): void {
    if (versionsOf(this.#system, node) === undefined)
      throw new RangeError(`expected a node that has versions, found ${node}`);
    this.#current.set(node, index);
  }

  indexOf(node: string): VersionIndex {
    return this.#current.get(node) ?? 0;
  }

  command(context: NodeContext): NodeCommand {
    return this.#commandOf(versionsOf(this.#system, context.id)?.[this.indexOf(context.id)], context);
  }

  /**
   * Throws `environment_unavailable` if the program of a version is missing. Otherwise the mistake would show only in
   * the middle of the run. Throws `bad_arguments` if both versions have the same command, which would test no upgrade.
   */
  async checkPrograms(
    context: NodeContext,
    isFound: (command: NodeCommand) => boolean | Promise<boolean>,
  ): Promise<void> {
    const versions = versionsOf(this.#system, context.id);
    if (versions === undefined) return;
    if (isDeepStrictEqual(this.#commandOf(versions[0], context), this.#commandOf(versions[1], context)))
      throw new ChaosError('bad_arguments', `versions: both versions give ${context.id} the same command`);
    for (const one of versions) {
      const command = this.#commandOf(one, context);
      if (await isFound(command)) continue;
      throw new ChaosError(
        'environment_unavailable',
        `the program ${command.argv[0]} of the version ${one.name} was not found where ${context.id} runs, or is not executable`,
      );
    }
  }

  #commandOf(one: Version | undefined, context: NodeContext): NodeCommand {
    return one?.command?.(context) ?? this.#system.command(context);
  }
}
