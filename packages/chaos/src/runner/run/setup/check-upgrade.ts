import { ChaosError } from '../../../errors.ts';
import type { Environment } from '../../environment/environment.ts';
import { versionedNodes } from '../../environment/versions.ts';
import type { Experiment } from './experiment.ts';

/** Throws `bad_arguments` if the run could not perform the upgrade or the rollback that the test asks for. */
export function checkUpgrade({ rollback }: Experiment, environment: Environment): void {
  const { system, name } = environment;
  if (versionedNodes(environment).length > 0) {
    if (environment.setVersion === undefined || environment.shutDown === undefined)
      throw new ChaosError(
        'bad_arguments',
        `versions: the environment ${name} cannot change a node's version`,
      );
  } else if (system.versions !== undefined)
    throw new ChaosError(
      'bad_arguments',
      `versions: no node of the test runs the versions of ${system.name}; a role with its own command needs its own versions`,
    );
  else if (rollback === true)
    throw new ChaosError('bad_arguments', 'rollback: requires a system that names two `versions`');
}
