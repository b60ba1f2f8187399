import { z } from 'zod';

import { ChaosError } from '../../../errors.ts';
import { parseDefinition } from '../../../util/parse-definition.ts';

/** How the machines are reached. What is not given here comes from the configuration of `ssh`. */
export interface SshOptions {
  /** One host for each node, in the order of the nodes, such as `db1` or `admin@db1`. */
  readonly hosts: readonly string[];
  /** Root, or a user with `sudo` without a password. */
  readonly user?: string | undefined;
  readonly port?: number | undefined;
  /** The file of a private key. */
  readonly identity?: string | undefined;
  /** A file to use instead of `~/.ssh/config`. */
  readonly config?: string | undefined;
  /** Options of `ssh_config`, such as `{ ProxyJump: 'bastion' }`. */
  readonly options?: Readonly<Record<string, string>> | undefined;
  /** By host, the IPv4 address at which its node listens. Default: the address at which its sshd was reached. */
  readonly addresses?: Readonly<Record<string, string>> | undefined;
  /** After this long without contact, the run fails and the machine cleans up by itself. Default 60,000. */
  readonly timeoutMs?: number | undefined;
}

/** No leading dash, and nothing that the shell of a `ProxyCommand` would expand. */
const NAME = String.raw`\w[\w.:-]*`;
const HOST = 'expected a host such as db1 or admin@db1';

const schema = z.strictObject({
  hosts: z.array(z.string(HOST).regex(new RegExp(`^(${NAME}@)?${NAME}$`), HOST)).min(1),
  user: z
    .string()
    .regex(/^\w[\w.@-]*$/, 'expected the name of a user')
    .optional(),
  port: z.int().min(1).max(65_535).optional(),
  identity: z.string().min(1).optional(),
  config: z.string().min(1).optional(),
  options: z.record(z.string().regex(/^[A-Za-z0-9]+$/), z.string().regex(/^[^\n\0]+$/)).optional(),
  addresses: z.record(z.string(), z.ipv4()).optional(),
  timeoutMs: z.number().min(1000).max(86_400_000).optional(),
});

/** Throws `bad_arguments` unless the options name one host for each node. */
export function checkSshOptions(given: SshOptions, nodes: readonly string[]): void {
  const { hosts, addresses = {} } = parseDefinition('ssh', schema, given);
  const refuse = (text: string): never => {
    throw new ChaosError('bad_arguments', text);
  };
  if (hosts.length !== nodes.length)
    refuse(`ssh.hosts: expected one host for each of the ${nodes.length} nodes, found ${hosts.length}`);
  const twice = hosts.find((host, index) => hosts.indexOf(host) !== index);
  if (twice !== undefined) refuse(`ssh.hosts: ${twice} is named twice`);
  const stranger = Object.keys(addresses).find((host) => !hosts.includes(host));
  if (stranger !== undefined) refuse(`ssh.addresses: ${stranger} is not one of the hosts`);
}

export function timeoutOf({ timeoutMs = 60_000 }: SshOptions): number {
  return timeoutMs;
}

/**
 * The flags for `ssh`. Since `ssh` keeps the first value of an option, the runner's settings come first, so that the
 * user's options cannot enable a prompt.
 */
export function sshFlags(given: SshOptions): readonly string[] {
  const { user, port, identity, config, options = {} } = given;
  const seconds = Math.ceil(timeoutOf(given) / 1000);
  const settings = [
    ...['BatchMode=yes', 'RemoteCommand=none', 'ClearAllForwardings=yes', 'ControlPersist=no'],
    ...Object.entries(options).map(([name, value]) => `${name}=${value}`),
    `ConnectTimeout=${Math.ceil(seconds / 2)}`,
    ...[`ServerAliveInterval=${Math.ceil(seconds / 4)}`, 'ServerAliveCountMax=3'],
  ];
  return [
    '-T',
    ...(config === undefined ? [] : ['-F', config]),
    ...(user === undefined ? [] : ['-l', user]),
    ...(port === undefined ? [] : ['-p', String(port)]),
    ...(identity === undefined ? [] : ['-i', identity]),
    ...settings.flatMap((setting) => ['-o', setting]),
  ];
}
