import type { Service } from '../model/compose-model.ts';
import { NETWORK_FIELDS } from '../network/network-holders.ts';

const words = (text: string): string[] => text.split(/\s+/);

/**
 * The fields that act only inside the run, or that the runner rewrites. Every other field is removed, so that a field
 * added by a later version of Compose cannot give a service access to the outside.
 */
const CONFINED_FIELDS = new Set([
  ...NETWORK_FIELDS,
  ...words(`attach blkio_config build cap_drop command configs container_name cpu_count cpu_percent cpu_period
    cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset depends_on deploy develop entrypoint env_file
    environment group_add healthcheck image init isolation label_file labels logging mem_limit mem_reservation mem_swappiness
    memswap_limit oom_kill_disable oom_score_adj pids_limit platform post_start pre_start pre_stop profiles pull_policy
    pull_refresh_after read_only restart runtime scale secrets shm_size stdin_open stop_grace_period stop_signal
    storage_opt sysctls tmpfs tty ulimits user volumes volumes_from working_dir`),
]);

/**
 * The allowed capabilities: Docker's defaults, and those that act only on the container's own processes. NET_ADMIN is
 * not allowed, because it could remove the egress filter.
 */
const CAPABILITIES =
  words(`AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP
  SETGID SETPCAP SETUID SYS_CHROOT IPC_LOCK IPC_OWNER LEASE NET_BROADCAST SYS_NICE SYS_PTRACE SYS_RESOURCE`);
const OWN_NAMESPACE = /^(none|private|shareable|service:.*)$/;

/** The fields that act only inside the run if their value matches the pattern. */
const CONFINED_VALUES = new Map<string, RegExp>([
  ...words('network_mode pid ipc uts cgroup').map((field) => [field, OWN_NAMESPACE] as const),
  ['userns_mode', /^(keep-id|auto|nomap)/],
  ['cap_add', new RegExp(`^(CAP_)?(${CAPABILITIES.join('|')})$`, 'i')],
  ['security_opt', /^(no-new-privileges|seccomp|apparmor|label)\b/],
]);

/** The remaining fields of the Compose specification. Removing one only takes a permission or resource away. */
const ACCESS_FIELDS =
  words(`annotations cgroup_parent credential_spec device_cgroup_rules devices external_links gpus models
  privileged provider use_api_socket`);

export function isKnownField(field: string): boolean {
  return (
    CONFINED_FIELDS.has(field) ||
    CONFINED_VALUES.has(field) ||
    ACCESS_FIELDS.includes(field) ||
    field.startsWith('x-')
  );
}

/** Removes the settings with which a service could act outside its container, and returns their names. */
export function withholdAccess(service: Service): string[] {
  const withheld: string[] = [];
  for (const [field, given] of Object.entries(service)) {
    if (CONFINED_FIELDS.has(field) || field.startsWith('x-') || !given) continue;
    const confined = CONFINED_VALUES.get(field);
    const values = [given].flat() as string[];
    const open = values.filter((value) => !confined?.test(value));
    if (open.length === 0) continue;
    withheld.push(confined === undefined ? field : `${field}: ${open.join(' ')}`);
    if (open.length < values.length) service[field] = values.filter((value) => !open.includes(value));
    else Reflect.deleteProperty(service, field);
  }
  for (const hook of [
    ...(service.pre_start ?? []),
    ...(service.post_start ?? []),
    ...(service.pre_stop ?? []),
  ]) {
    if (hook.privileged) withheld.push('the privileges of a hook');
    delete hook.privileged;
  }
  const reservations = service.deploy?.resources?.reservations ?? {};
  if (reservations.devices !== undefined) withheld.push('its reserved devices');
  delete reservations.devices;
  return withheld;
}
