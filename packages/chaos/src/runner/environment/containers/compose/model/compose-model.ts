// A compose file as `docker compose config` prints it: merged, with variables and paths resolved, and every `$` doubled. Version 1
// leaves some values in their short forms. Only the fields that the runner reads or changes are declared; all others are kept.

export interface ComposeModel {
  /** Printed by version 2 only. */
  name?: string;
  services: Record<string, Service>;
  networks?: Record<string, Network | null>;
  volumes?: Record<string, Volume | null>;
  secrets?: Record<string, { file?: string; environment?: string }>;
  configs?: Record<string, { file?: string }>;
  models?: unknown;
}

export interface Service {
  [field: string]: unknown;
  image?: string;
  build?: Build;
  pull_policy?: string;
  platform?: string;
  container_name?: string;
  hostname?: string;
  domainname?: string;
  user?: string;
  profiles?: string[];
  depends_on?: Record<string, Dependency> | string[];
  labels?: Record<string, string>;
  healthcheck?: unknown;
  ports?: (string | number | { target: number | string; published?: number | string; protocol?: string })[];
  expose?: (string | number)[];
  networks?: Record<string, Attachment | null>;
  network_mode?: string;
  volumes?: (string | Mount)[];
  volumes_from?: string[];
  scale?: number;
  deploy?: { replicas?: number; resources?: { reservations?: { devices?: unknown } } };
  links?: string[];
  sysctls?: Record<string, unknown>;
  pre_start?: Hook[];
  post_start?: Hook[];
  pre_stop?: Hook[];
  stop_grace_period?: string;
  secrets?: (string | { source: string })[];
  configs?: (string | { source: string })[];
}

export interface Build {
  context?: string;
  dockerfile?: string;
  dockerfile_inline?: string;
  args?: Record<string, unknown>;
  additional_contexts?: Record<string, string>;
  tags?: string[];
}

export interface Hook {
  command?: string[];
  user?: string;
  privileged?: boolean;
  working_dir?: string;
  environment?: Record<string, string | null>;
  /** `image` and `per_replica` exist only in `pre_start`. */
  image?: string;
  per_replica?: boolean;
}

export interface Dependency {
  condition?: string;
  required?: boolean;
}

/** A service's container. */
export interface ServiceContainer {
  readonly service: string;
  readonly id: string;
}

export interface Attachment {
  aliases?: string[];
  ipv4_address?: string;
  ipv6_address?: string;
}

export interface Mount {
  type: string;
  source?: string;
  target: string;
  read_only?: boolean;
  volume?: { nocopy?: boolean };
}

export interface Network {
  name?: string;
  external?: unknown;
  internal?: boolean;
  driver?: string;
  enable_ipv6?: boolean;
  ipam?: { config?: { subnet?: string; gateway?: string; ip_range?: string }[] };
}

export interface Volume {
  name?: string;
  external?: unknown;
  driver_opts?: Record<string, string>;
  labels?: Record<string, string>;
}

/** Escapes a text for use as a value in the model, where `$` would begin a variable. */
export function escapeDollars(text: string): string {
  return text.replaceAll('$', '$$$$');
}

export function unescapeDollars(value: string): string {
  return value.replaceAll('$$', '$$');
}

/** `depends_on` in its long form. */
export function dependenciesOf({ depends_on: needed = [] }: Service = {}): Record<string, Dependency> {
  return Array.isArray(needed)
    ? Object.fromEntries(needed.map((name) => [name, { condition: 'service_started' }]))
    : needed;
}

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** Reads a duration such as `1m30s`. */
export function graceMsOf({ stop_grace_period: period = '10s' }: Service): number {
  return [...period.matchAll(/([\d.]+)([^\d.]+)/g)].reduce(
    (all, [, count, unit = '']) => all + Number(count) * (UNIT_MS[unit] ?? 0),
    0,
  );
}
