import type { Options } from './schema.ts';

/** How a pod reaches the API server of its cluster. */
export interface KubernetesAccess {
  readonly host: string;
  readonly port: number;
  /** The directory with the files `namespace`, `token` and `ca.crt`. */
  readonly serviceAccount: string;
}

/** Whether `name` is the name of a pod of this StatefulSet. */
export function isPodOf(set: string, name: string): boolean {
  return name.startsWith(`${set}-`) && /^\d+$/.test(name.slice(set.length + 1));
}

/** The options of a server that follows a StatefulSet, or stops behind a load balancer. */
export interface OrchestrationConfiguration {
  readonly statefulSet?: { readonly name: string; readonly access: KubernetesAccess } | undefined;
  readonly shutdownDelayMs?: number;
  readonly shutdownWaitMs?: number;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Together with the rest of the shutdown, this wait fits into the 30 s that Kubernetes grants by default. */
const DEFAULT_WAIT_MS = 15_000;

/** Explains why `--stateful-set` cannot work with the other options. Returns null if it can work or is not set. */
export function whyNoStatefulSet(values: Partial<Options>, env: Environment): string | null {
  const { 'stateful-set': name, 'node-id': nodeId, cluster } = values;
  if (name === undefined) return null;
  if (cluster !== undefined && 'size' in cluster)
    return 'requires the DNS name of its headless Service as --cluster';
  if (values.join !== undefined || values['wait-to-be-added'] === true)
    return 'cannot be combined with --join or --wait-to-be-added';
  if (nodeId !== undefined && !isPodOf(name, nodeId))
    return `requires the name of the pod as --node-id, such as ${name}-0, but that is ${nodeId}`;
  return env['KUBERNETES_SERVICE_HOST']
    ? null
    : 'works only in a pod, but KUBERNETES_SERVICE_HOST is not set';
}

export function orchestrationOptions(options: Options, env: Environment): OrchestrationConfiguration {
  const name = options['stateful-set'];
  const access = {
    host: env['KUBERNETES_SERVICE_HOST'] ?? '',
    port: Number(env['KUBERNETES_SERVICE_PORT'] ?? 443),
    serviceAccount: options['service-account-dir'],
  };
  return {
    ...(name === undefined ? {} : { statefulSet: { name, access } }),
    shutdownDelayMs: options['shutdown-delay-ms'],
    shutdownWaitMs: options['shutdown-wait-ms'] ?? (name === undefined ? 0 : DEFAULT_WAIT_MS),
  };
}
