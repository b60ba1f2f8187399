import { docker } from '../../docker/docker-cli.ts';

/** The engine's default for both the interval and the timeout of a check. */
const DEFAULT_NS = 30e9;
/** The result of a check that runs this often is recent enough. */
const FREQUENT_NS = 2e9;

interface Inspected {
  readonly State: { readonly Health?: { readonly Status: string } };
  readonly Config: {
    readonly Shell?: readonly string[] | null;
    readonly Healthcheck?: {
      readonly Test?: readonly string[];
      readonly Interval?: number;
      readonly Timeout?: number;
    } | null;
  };
}

/**
 * Whether the health check of a container passes, or it has none. By default the engine first checks 30 s after a start, which
 * would stretch every restart, so the runner runs the command of such a check itself.
 */
export async function passesHealthCheck(container: string, signal: AbortSignal): Promise<boolean> {
  const [{ State: state, Config: config }] = JSON.parse(
    await docker(['container', 'inspect', container]),
  ) as [Inspected];
  const { Test: [kind, ...command] = [], Interval: interval, Timeout: timeout } = config.Healthcheck ?? {};
  if (kind === undefined || kind === 'NONE' || state.Health?.Status === 'healthy') return true;
  if ((interval || DEFAULT_NS) <= FREQUENT_NS) return false;
  const shell = kind === 'CMD-SHELL' ? (config.Shell ?? ['/bin/sh', '-c']) : [];
  const limits = { timeoutMs: (timeout || DEFAULT_NS) / 1e6, signal };
  return await docker(['exec', container, ...shell, ...command], limits).then(
    () => true,
    () => false,
  );
}
