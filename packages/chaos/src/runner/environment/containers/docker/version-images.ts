import { ChaosError, messageOf } from '../../../../errors.ts';
import type { EnvironmentOptions } from '../../environment.ts';
import { requireVersionsAs, versionsOf } from '../../versions.ts';
import { docker } from './docker-cli.ts';

const PULL_TIMEOUT_MS = 600_000;

/**
 * Pulls the images of the system's versions before the run, so that no node stays down for a download. Throws
 * `environment_unavailable` if one is missing.
 */
export async function pullVersionImages({ system, nodes, signal }: EnvironmentOptions): Promise<void> {
  requireVersionsAs('image', system, nodes);
  for (const { name, image } of new Set(nodes.flatMap((node) => versionsOf(system, node) ?? []))) {
    if (image === undefined) continue;
    await docker(['image', 'inspect', '-f', '{{.Id}}', '--', image])
      .catch(() => docker(['pull', '--quiet', '--', image], { timeoutMs: PULL_TIMEOUT_MS, signal }))
      .catch((cause: unknown) => {
        const text = `the image ${image} of the version ${name} is not available locally, and cannot be pulled: ${messageOf(cause)}`;
        throw new ChaosError('environment_unavailable', text, { cause });
      });
  }
}
