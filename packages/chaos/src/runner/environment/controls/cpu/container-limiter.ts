import { ChaosError } from '../../../../errors.ts';
import { docker, isPodman } from '../../containers/docker/docker-cli.ts';
import type { NodeHost } from '../../shell.ts';
import { cgroupOf, quotaFor, readThrottling } from './cgroup.ts';
import { firstPid, type CpuLimiter } from './node-cpus.ts';

const LIMITS = '{{.HostConfig.NanoCpus}} {{.HostConfig.CpuQuota}} {{.HostConfig.CpuPeriod}}';
const POLICY =
  '{{with .HostConfig.RestartPolicy}}{{or .Name "no"}}{{if eq .Name "on-failure"}}:{{.MaximumRetryCount}}{{end}}{{end}}';
/** The least that the engine accepts for `--cpus`. */
const MIN_CPUS = 0.01;
const DEFAULT_PERIOD_US = 100_000;

/**
 * A limiter that uses the container engine's own CPU limit, which does not need root. The limit ends at the latest when
 * the container does.
 */
export function containerLimiter(containerOf: (node: string) => string): CpuLimiter {
  return {
    check: async (host) =>
      void (await readThrottling(host.machine, await cgroupPath(host, containerOf(host.id)))),
    limit: async (host, wanted) => {
      const container = containerOf(host.id);
      const path = await cgroupPath(host, container);
      const former = await docker(['inspect', '-f', LIMITS, container]);
      const { share, limited, restored } = flagsFor(wanted, former.split(' ').map(Number));
      // Podman resets the restart policy in an update that does not repeat it.
      const policy = (await isPodman())
        ? ['--restart', await docker(['inspect', '-f', POLICY, container])]
        : [];
      await docker(['update', ...policy, ...limited, container]);
      return {
        path,
        share,
        release: async () => void (await docker(['update', ...policy, ...restored, container])),
      };
    },
  };
}

/**
 * The path of the container's cgroup. The path is checked to contain the container's id, because an engine in a virtual
 * machine reports process ids that do not exist on this computer, or that belong to other processes.
 */
async function cgroupPath(host: NodeHost, container: string): Promise<string> {
  const [pid, id] = await Promise.all([firstPid(host), docker(['inspect', '-f', '{{.Id}}', container])]);
  const path = (await cgroupOf(host.machine, pid).catch(() => undefined))?.path ?? '';
  const at = path.indexOf(id);
  if (at < 0)
    throw new ChaosError(
      'fault_unsupported',
      'the cgroup of its container is not on this computer, so the runner cannot measure the throttling',
    );
  // An init system in the container creates further cgroups below the container's cgroup, so cut those off.
  return path.slice(0, at) + (path.slice(at).split('/')[0] ?? '');
}

/**
 * The flags of `docker update` that apply and lift a limit. The engine refuses a quota for a container that already has
 * `--cpus`. For `docker update`, a value of 0 means that the setting stays unchanged.
 */
function flagsFor(
  share: number,
  [nanoCpus = 0, formerQuotaUs = 0, formerPeriodUs = 0]: readonly number[],
): { readonly share: number; readonly limited: readonly string[]; readonly restored: readonly string[] } {
  // Podman reports a quota both as a quota and as `--cpus`.
  if (nanoCpus > 0 && formerQuotaUs <= 0) {
    const cpus = Math.max(MIN_CPUS, Number(share.toFixed(2)));
    return { share: cpus, limited: [`--cpus=${cpus}`], restored: [`--cpus=${nanoCpus / 1e9}`] };
  }
  const { quotaUs, periodUs } = quotaFor(share);
  return {
    share: quotaUs / periodUs,
    limited: [`--cpu-quota=${quotaUs}`, `--cpu-period=${periodUs}`],
    restored: [`--cpu-quota=${formerQuotaUs || -1}`, `--cpu-period=${formerPeriodUs || DEFAULT_PERIOD_US}`],
  };
}
