import { deriveSystem } from '../environment/containers/compose/derive-system.ts';
import { ComposeCli } from '../environment/containers/compose/model/compose-cli.ts';
import { readModel } from '../environment/containers/compose/model/read-model.ts';
import { replicasOf } from '../environment/containers/compose/model/split-replicas.ts';
import type { NodeAddress } from '../environment/environment.ts';
import type { SystemUnderTest } from '../environment/system.ts';
import type { Outline } from '../nemesis/interface/nemesis.ts';
import { nodeWithRole, type Roles } from './roles.ts';
import type { Placement } from './test-definition.ts';

/**
 * The nodes and the system that the environment of a test will have. Builds nothing. Undefined if the compose file
 * cannot be read, which the environment then explains.
 */
export async function outlineOf(
  compose: Placement['compose'],
  system: SystemUnderTest | undefined,
  roles: Roles,
): Promise<Outline | undefined> {
  const files = [compose ?? []].flat();
  const isCompose = compose !== undefined;
  const nodes = isCompose
    ? await replicasIn(files, roles.nodes).catch(() => undefined)
    : roles.nodes.map((id) => ({ id }));
  return (
    nodes && {
      name: isCompose ? 'compose' : undefined,
      system: system ?? deriveSystem(files[0] ?? '', []),
      nodes: nodes.map((node) => nodeWithRole({ ...node, clientUrl: '' }, roles)),
    }
  );
}

async function replicasIn(
  files: readonly string[],
  services: readonly string[],
): Promise<Pick<NodeAddress, 'id' | 'service'>[]> {
  const cli = await ComposeCli.find();
  // The name of the file's folder may not be a valid name for a project.
  const model = await readModel(
    { run: (args) => cli.run(['--project-name', 'outline', ...args]) },
    files,
    services,
  );
  return services.flatMap((service) =>
    Array.from({ length: Math.max(1, replicasOf(model.services[service] ?? {})) }, (_, at) => ({
      id: `${service}-${at + 1}`,
      service,
    })),
  );
}
