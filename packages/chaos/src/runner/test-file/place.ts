import { ChaosError } from '../../errors.ts';
import { definedOf } from '../../util/defined-of.ts';
import { chooseEnvironment } from '../environment/choose-environment.ts';
import { createComposeEnvironment } from '../environment/containers/compose/compose-environment.ts';
import { defineSystem, type SystemDescription } from '../environment/define-system.ts';
import type { Environment, EnvironmentOptions } from '../environment/environment.ts';
import { checkLogPatterns } from '../environment/logs/log-patterns.ts';
import { createSshEnvironment } from '../environment/ssh/ssh-environment.ts';
import type { SystemUnderTest } from '../environment/system.ts';
import type { Experiment } from '../run/setup/experiment.ts';
import { outlineOf } from './outline.ts';
import { withRoles, type Roles } from './roles.ts';
import type { Placement } from './test-definition.ts';

/** The system of a test, and how to make the environment in which it runs. Throws `bad_arguments`. */
export function place(
  placement: Placement,
  roles: Roles,
): Pick<Experiment, 'makeEnvironment'> & { readonly system: SystemUnderTest | undefined } {
  const { compose, port, allowOutside, setUpServices, ssh, env = 'auto', diskSize } = placement;
  const described = placement.system && systemOf(placement.system);
  checkLogPatterns(described?.logs);
  const ofRoles = described?.forRoles?.(roles.byNode);
  const system = described && roles.byNode.size > 0 ? { ...described, ...ofRoles } : described;
  if (compose === undefined && roles.withClients.every((node) => system?.isPortless?.(node) === true))
    throw new ChaosError(
      'bad_arguments',
      'clientRoles: expected a role that has ports, since clients connect to it',
    );
  const make = async (options: Omit<EnvironmentOptions, 'system'>): Promise<Environment> => {
    if (system === undefined || compose !== undefined) {
      const ofCompose = {
        compose: compose ?? [],
        port,
        allowOutside,
        setUpServices,
        clientNodes: roles.withClients,
      };
      return await createComposeEnvironment({ ...options, ...ofCompose, system });
    }
    if (ssh !== undefined) return await createSshEnvironment({ ...options, system, ssh });
    return await chooseEnvironment(env, { ...options, system });
  };
  return {
    system,
    makeEnvironment: async (options, checkOutline) => {
      const outline = checkOutline && (await outlineOf(compose, system, roles));
      if (outline !== undefined) checkOutline?.(outline);
      return withRoles(await make({ ...options, ...definedOf({ diskMegabytes: diskSize }) }), roles);
    },
  };
}

/** Only a `SystemUnderTest` has `hasStatus`, or a `runtime` without `ports`. */
function systemOf(system: SystemDescription | SystemUnderTest): SystemUnderTest {
  const isUnderTest =
    'hasStatus' in system ||
    (system.ports === undefined && 'runtime' in system && 'status' in system && !('roles' in system));
  return isUnderTest ? (system as SystemUnderTest) : defineSystem(system as SystemDescription);
}
