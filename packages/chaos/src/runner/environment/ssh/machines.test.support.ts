import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { TestProcess } from '@seaworthy/test-support';

import { findProgram, pathWithSbin } from '../find-program.ts';
import { readProcessTable } from '../process/process-table.ts';
import { hasNamespaces } from '../testing/has-namespaces.test.support.ts';

const PATH = pathWithSbin();
const SSHD = findProgram('sshd', PATH);

export const HAS_SSHD: boolean = process.getuid?.() === 0 && SSHD !== undefined && hasNamespaces();

/** The runner's own network, with a bridge. */
const HUB = `set -e; ip link set lo up
ip link add hub type bridge; ip addr add 10.99.0.254/24 dev hub; ip link set hub up
echo ready; read -r _`;

/** A machine has its own network, users and temporary folders. It shares this computer's processes and clock. */
const MACHINE = `set -e; number=$1 hub=$2 folder=$3
for private in /run /var/tmp /dev/shm; do mount -t tmpfs tmpfs $private; done
mkdir -m 755 /run/sshd; mount --bind "$folder/passwd" /etc/passwd
ip link set lo up; ip link add eth0 type veth peer name m$number netns $hub
ip addr add 10.99.0.$number/24 dev eth0; ip link set eth0 up
nsenter -t $hub -n ip link set m$number master hub up
"$4" -D -e -f "$folder/sshd_config" &
read -r _ || kill $!`;

/**
 * Real sshd servers named `m1`, `m2` and so on, which only programs in the hub's namespace can reach. Root and `tester`
 * may log in.
 */
export class Machines {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'seaworthy-machines-'));
  readonly config: string = join(this.folder, 'config');
  readonly #hub = hold(['unshare', '-n', 'sh', '-c', HUB]);
  readonly #machines = new Map<string, TestProcess>();

  async start(count: number): Promise<void> {
    this.#writeFiles(count);
    await this.#hub.printed(/ready/);
    for (let number = 1; number <= count; number++) {
      const args = [number, this.#hub.child.pid, this.folder, SSHD].map(String);
      this.#machines.set(`m${number}`, hold(['unshare', '-n', '-m', 'sh', '-c', MACHINE, 'sh', ...args]));
    }
    await Promise.all([...this.#machines.values()].map((machine) => machine.printed(/Server listening/)));
  }

  /** The command that runs `argv` on a machine, or in the hub. */
  enter(host: string, argv: readonly string[]): [string, string[]] {
    const spaces = host === 'hub' ? ['-n'] : ['-n', '-m'];
    return ['nsenter', ['-t', String(this.#pidOf(host)), ...spaces, ...argv]];
  }

  run(host: string, ...argv: string[]): string {
    return execFileSync(...this.enter(host, argv), { encoding: 'utf8', env: { PATH } });
  }

  /** The files, rules and processes that runs have left on the machines. */
  leftovers(): string[] {
    const table = readProcessTable() ?? [];
    return [...this.#machines.keys()].flatMap((host) => {
      const holder = this.#pidOf(host);
      const files = ['var/tmp', 'dev/shm'].flatMap((path) => readdirSync(`/proc/${holder}/root/${path}`));
      const rules = this.run(host, 'iptables-save')
        .split('\n')
        .filter((line) => /seaworthy|^-A/i.test(line));
      const processes = table
        .filter(
          ({ pid, parent }) => pid !== holder && parent !== holder && networkOf(pid) === networkOf(holder),
        )
        .map(({ pid }) => `process ${pid}`);
      return [...files, ...rules, ...processes].map((what) => `${host}: ${what}`);
    });
  }

  async stop(): Promise<void> {
    const holders = [...this.#machines.values(), this.#hub];
    for (const holder of holders) holder.child.stdin?.end();
    await Promise.all(holders.map((holder) => holder.exited()));
    rmSync(this.folder, { recursive: true });
  }

  #pidOf(host: string): number {
    return (host === 'hub' ? this.#hub : this.#machines.get(host))?.child.pid as number;
  }

  #writeFiles(count: number): void {
    const { folder } = this;
    const write = (name: string, ...lines: string[]): void =>
      writeFileSync(join(folder, name), `${lines.join('\n')}\n`);
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8').trim();
    chmodSync(folder, 0o755);
    for (const key of ['host', 'user', 'other'])
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, key)]);
    write('known_hosts', `10.99.0.* ${read('host.pub')}`);
    write('changed_hosts', `10.99.0.* ${read('other.pub')}`);
    write(
      'passwd',
      ...[`root:*:0:0::${folder}:/bin/sh`, `tester:*:4242:65534::${folder}:/bin/sh`],
      'sshd:*:4243:65534::/run/sshd:/bin/false',
    );
    write(
      'sshd_config',
      ...[
        `HostKey ${folder}/host`,
        `AuthorizedKeysFile ${folder}/user.pub`,
        'StrictModes no',
        'PidFile none',
      ],
      ...['PermitRootLogin yes', 'UsePAM no', 'PasswordAuthentication yes', 'AddressFamily inet'],
    );
    write(
      'config',
      ...Array.from({ length: count }, (_, index) => `Host m${index + 1}\nHostName 10.99.0.${index + 1}`),
      ...[
        'Host *',
        'User root',
        `IdentityFile ${folder}/user`,
        'IdentityAgent none',
        'KexAlgorithms curve25519-sha256',
      ],
      ...[`UserKnownHostsFile ${folder}/known_hosts`, 'GlobalKnownHostsFile /dev/null', 'UpdateHostKeys no'],
    );
  }
}

/** Starts a holder process. It exits when its input closes, and therefore when the test ends. */
function hold([program = '', ...args]: readonly string[]): TestProcess {
  return new TestProcess(program, args, { stdio: 'pipe', env: { PATH } });
}

function networkOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`);
  } catch {
    return undefined;
  }
}
