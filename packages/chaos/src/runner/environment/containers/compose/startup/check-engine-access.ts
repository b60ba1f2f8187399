import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

import { ChaosError } from '../../../../../errors.ts';
import { poll } from '../../../../../util/retry.ts';
import { checkPorts, FORWARD_MS, mountObstacle } from '../../docker/check-engine.ts';
import { docker, dockerQuietly } from '../../docker/docker-cli.ts';
import { unescapeDollars, type ComposeModel, type ServiceContainer } from '../model/compose-model.ts';

// A dev container or a CI job may have access to the engine's socket without sharing the engine's loopback interface or
// its files.

const RETRY_MS = 250;
/** `InSegs` in /proc/net/snmp, when it is not 0. */
const HAS_RECEIVED = /^Tcp:( -?\d+){9} [1-9]/m;

/**
 * Throws `environment_unavailable` unless a connection to a published port arrives in its holder. The check counts
 * received packets, so it must run before anything else uses the holder.
 */
export async function checkPublishedPorts(
  { services }: ComposeModel,
  holders: readonly ServiceContainer[],
): Promise<void> {
  const [first] = holders.flatMap(({ service, id }) =>
    [...JSON.stringify(services[service]?.ports ?? []).matchAll(/:(\d+):\d+\/tcp/g)].map(([, port]) => ({
      id,
      port: Number(port),
    })),
  );
  if (first === undefined) return;
  const isReached = async (): Promise<boolean> => {
    await text(
      connect({ host: '127.0.0.1', port: first.port, signal: AbortSignal.timeout(FORWARD_MS) }),
    ).catch(() => '');
    return HAS_RECEIVED.test(await docker(['exec', first.id, 'cat', '/proc/net/snmp']));
  };
  await checkPorts(
    async () => (await poll(isReached, { timeoutMs: FORWARD_MS, intervalMs: RETRY_MS })) ?? false,
  );
}

/**
 * Throws `environment_unavailable` unless the engine can see the paths that the services mount. Without this check,
 * Compose would mount empty folders in their place.
 */
export async function checkMounts(model: ComposeModel, image: string): Promise<void> {
  const sources = Object.values(model.services)
    .flatMap(({ volumes = [] }) => volumes)
    .flatMap((mount) => (typeof mount === 'object' && mount.type === 'bind' ? (mount.source ?? []) : []));
  if (sources.length === 0) return;
  const obstacle = await mountObstacle(image, ...new Set(sources.map(unescapeDollars)));
  if (obstacle === undefined) return;
  const message = `the engine does not see a file that a service mounts (${obstacle}); share the project's folder and the temporary folder (TMPDIR) with the engine at the same paths, or run on the engine's machine`;
  throw new ChaosError('environment_unavailable', message);
}

/** Refuses a remote engine, because clients reach the nodes through ports that are published on loopback. */
export async function expectLocalEngine(): Promise<void> {
  const endpoint = await dockerQuietly(['context', 'inspect', '--format', '{{.Endpoints.docker.Host}}']);
  if (/^(tcp|ssh):\/\/(?!(localhost|127\.0\.0\.1)(:|$))/.test(endpoint))
    throw new ChaosError(
      'environment_unavailable',
      `a compose file needs an engine on this computer, not ${endpoint}`,
    );
}
