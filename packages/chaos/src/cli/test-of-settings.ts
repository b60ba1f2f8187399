import { ChaosError } from '../errors.ts';
import { SETTINGS } from '../runner/run/setup/settings.ts';
import { loadTest } from '../runner/test-file/load-test.ts';
import type { TestDefinition } from '../runner/test-file/test-definition.ts';
import { toExperiment } from '../runner/test-file/to-experiment.ts';
import { definedOf } from '../util/defined-of.ts';
import { isolationWorkloadNames } from '../runner/workloads/workload-names.ts';
import { examplePath, findPath, isFile } from './files.ts';
import { EXAMPLE_SYSTEMS, faultsOf, refuseSettings, type RunSettings } from './options.ts';
import { workloadOfSettings } from './workload-of-settings.ts';

/**
 * The test that a test file, an example system or a compose file describes, with its fields overridden by the settings.
 * Returns undefined if the settings describe a run of a built-in system.
 */
export async function testOfSettings(
  file: string | undefined,
  settings: RunSettings,
): Promise<TestDefinition | undefined> {
  const { system, variant, compose } = settings;
  const isExample = EXAMPLE_SYSTEMS.some((name) => name === system);
  if (file === undefined && !isExample && compose === undefined) {
    refuseSettings(
      settings,
      ['clientRoles', 'faultRoles', 'clientService'],
      'requires a test file or --compose',
    );
    return undefined;
  }
  refuseSettings(
    settings,
    ['api', 'server', 'image', 'operators', 'from', 'sync'],
    'is only for the system seaworthy',
  );
  if (file !== undefined) refuseSettings(settings, ['system'], 'cannot be combined with a test file');
  else if (!isExample) refuseSettings(settings, ['system', 'variant'], 'cannot be combined with --compose');
  const transactional = transactionalExample(settings);
  const path =
    file === undefined ? isExample && examplePath(`${transactional ?? system}.mjs`) : findPath(file);
  const base: Partial<TestDefinition> = path === false ? {} : await loadTest(path, variant);
  // An example's client would misinterpret the operations of another workload, so a correct system would fail the test.
  if (
    isExample &&
    transactional === undefined &&
    settings.client === undefined &&
    settings.workload !== base.workload
  )
    refuseSettings(
      settings,
      ['workload'],
      `requires --client, since the client of the example ${system} supports only the example's own workload`,
    );
  const { isolation: _level, ...levelless } = base;
  // The test's own isolation level is dropped if `--workload` names a workload that has no levels.
  const keepsLevel = settings.workload === undefined || isolationWorkloadNames().includes(settings.workload);
  const kept = keepsLevel ? base : levelless;
  const test = override(kept, settings);
  if (variant === undefined || settings.name !== undefined) return test;
  return { ...test, name: `${toExperiment(test, 0).name}-${variant}`.slice(0, 64) };
}

/**
 * The name of the example whose client supports transactions. It is returned if the settings name a transactional
 * workload, or name an isolation level but no workload.
 */
function transactionalExample({ system, workload, isolation, client }: RunSettings): string | undefined {
  const isAsked =
    workload === undefined ? isolation !== undefined : isolationWorkloadNames().includes(workload);
  if (client !== undefined || !isAsked) return undefined;
  return system === 'postgres' ? 'postgres-transactions' : system === 'mariadb' ? system : undefined;
}

function override(base: Partial<TestDefinition>, settings: RunSettings): TestDefinition {
  const { compose: _compose, ssh: _ssh, env: _env, ...placeless } = base;
  const place = definedOf({
    env: settings.env,
    compose: settings.compose?.map(findPath),
    ssh: sshOf(base, settings),
  });
  const { allowOutside, setUpServices, isolation, clientService = base.clientService } = settings;
  // A client in a compose service uses paths inside its container, so they are not resolved on this computer.
  const command =
    clientService === undefined
      ? settings.client && commandOfClient(settings.client)
      : settings.client?.trim().split(/\s+/);
  const client = command ?? base.client;
  const workload = workloadOfSettings(settings, base.workload);
  if ((client ?? base.maelstrom) === undefined || workload === undefined)
    throw new ChaosError('bad_arguments', '--compose: requires --client and --workload, or a test file');
  return {
    ...(Object.keys(place).length > 0 ? placeless : base),
    // In a workspace, npx changes the working directory.
    ...(Object.keys(place).length === 0 &&
      definedOf({ compose: base.compose && [base.compose].flat().map(findPath) })),
    ...place,
    ...Object.fromEntries(Object.entries(definedOf(settings)).filter(([name]) => name in SETTINGS)),
    ...definedOf({ client, allowOutside, setUpServices, isolation, nemesis: nemesisOf(base, settings) }),
    workload,
  };
}

/** `--nemesis` may also name the test's own faults. */
function nemesisOf(
  { nemesis = [] }: Partial<TestDefinition>,
  settings: RunSettings,
): TestDefinition['nemesis'] {
  const own = 'run' in nemesis ? [] : nemesis.filter((fault) => typeof fault !== 'string');
  const names = faultsOf(
    settings,
    own.map(({ name }) => name),
  );
  return names?.map((name) => own.find((fault) => fault.name === name) ?? name);
}

export function sshOf(base: Pick<TestDefinition, 'ssh'>, settings: RunSettings): TestDefinition['ssh'] {
  const { ssh: hosts = base.ssh?.hosts, sshUser: user, sshPort: port, sshIdentity, sshConfig } = settings;
  const given = definedOf({ user, port, identity: sshIdentity, config: sshConfig });
  if (hosts === undefined)
    refuseSettings(settings, ['sshUser', 'sshPort', 'sshIdentity', 'sshConfig'], 'requires --ssh');
  else if (settings.ssh !== undefined || Object.keys(given).length > 0)
    return { ...base.ssh, ...given, hosts };
  return undefined;
}

/** If `client` is not the path of a file, it is treated as a command, such as `python3 client.py`. */
export function commandOfClient(client: string): string | readonly string[] {
  const path = findPath(client);
  return isFile(path) || !/\s/.test(client) ? path : client.trim().split(/\s+/).map(findPath);
}
