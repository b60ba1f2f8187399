import { ChaosError } from '../../../errors.ts';
import { awaitWithin } from '../../../util/deadline.ts';
import { Child } from '../process/child.ts';
import type { Shell } from '../shell.ts';
import { explainSshFailure } from './explain-ssh-failure.ts';
import { LOGIN, SESSION } from './remote-scripts.ts';
import { sshFlags, timeoutOf, type SshOptions } from './ssh-options.ts';

/** What a machine reports about itself at login. */
export interface Login {
  readonly isRoot: boolean;
  /** Where its sshd was reached, as the machine sees it. */
  readonly address: string;
  readonly port: number;
  readonly path: string;
  /** The run's folder there. */
  readonly folder: string;
}

export interface ConnectionPlan {
  readonly host: string;
  readonly ssh: SshOptions;
  /** A path on this computer for the control socket. */
  readonly socket: string;
  /** The machine kills the processes with these markers when the connection ends. */
  readonly markers: readonly number[];
}

const GREETING = /^seaworthy (\d+) \S+ \d+ (\S+) (\d+)\n(.*)\n(\/.*)\n$/;
const HEARTBEATS_PER_TIMEOUT = 6;
const ABANDON_MS = 2000;

/**
 * The single SSH connection to a machine, which all commands share. The connection's main session creates the run's
 * folder on the machine. When the connection ends for any reason, that session removes the folder and the node's
 * processes.
 */
export class SshConnection {
  readonly #plan: ConnectionPlan;
  #master: Child | undefined;
  #login: Login | undefined;
  /** Why the connection has ended, once it has. */
  #endReason: string | undefined;
  #isClosed = false;

  constructor(plan: ConnectionPlan) {
    this.#plan = plan;
  }

  get isOpen(): boolean {
    return this.#login !== undefined && this.#endReason === undefined;
  }

  get login(): Login {
    this.checkOpen();
    return this.#login as Login;
  }

  /** Throws `environment_failed` unless the connection is open. */
  checkOpen(): void {
    if (this.isOpen) return;
    const why = this.#endReason === undefined ? 'is not open' : `was lost: ${this.#endReason}`;
    throw new ChaosError('environment_failed', `the connection to ${this.#plan.host} ${why}`);
  }

  /** Runs commands as root. */
  readonly shell: Shell = (argv) => {
    const { isRoot, path } = this.login;
    const asRoot = isRoot ? [] : ['sudo', '-n', '--'];
    const words = [...asRoot, 'env', `PATH=${path}:/usr/local/sbin:/usr/sbin:/sbin`, ...argv];
    return ['ssh', ...this.#arguments('no', quote(words))];
  };

  /** Throws `environment_unavailable` with the host and the cause. */
  async open(): Promise<void> {
    const { host, ssh, markers } = this.#plan;
    if (this.#isClosed) throw new ChaosError('environment_failed', 'the environment was stopped');
    const timeoutMs = timeoutOf(ssh);
    const session = ['sh', '-c', SESSION, 'sh', String(timeoutMs / 1000), markers.join(' ')];
    const command = `${quote(['sh', '-c', LOGIN, 'sh', ...session])} "$PPID"`;
    const master = new Child(['ssh', ...this.#arguments('yes', command)], { stderrLength: 4000 }).unref();
    this.#master = master;
    const heartbeat = setInterval(() => master.write('\n'), timeoutMs / HEARTBEATS_PER_TIMEOUT).unref();
    void master.ended.then(({ error }) => {
      this.#endReason = explainSshFailure(error?.message ?? master.stderr);
      clearInterval(heartbeat);
    });
    const login = await this.#readLogin(master);
    if (typeof login === 'string')
      throw new ChaosError('environment_unavailable', `the host ${host} cannot be used: ${login}`);
    this.#login = login;
  }

  /** Resolves when the machine has cleaned up. Throws `environment_failed` if it could not, or did not confirm it. */
  async close(): Promise<void> {
    const master = this.#master;
    this.#isClosed = true;
    if (master === undefined) return;
    const { host, ssh } = this.#plan;
    // A login that hangs has created nothing yet. If it continues later, it finds that its input has ended.
    const end = await master.closeWithin(this.#login === undefined ? ABANDON_MS : timeoutOf(ssh));
    const { code } = end ?? (await master.ended);
    if (code === 0 || this.#login === undefined) return;
    const what =
      code === 255 || code === null ? `the connection to ${host} was lost` : `${host} was not cleaned up`;
    throw new ChaosError('environment_failed', `${what}: ${this.#endReason}`);
  }

  /** Resolves with the reason if the login fails. */
  async #readLogin(master: Child): Promise<Login | string> {
    const timeoutMs = timeoutOf(this.#plan.ssh);
    let printed = '';
    const login = new Promise<Login | string>((resolve) => {
      void master.ended.then(() => resolve(this.#endReason ?? ''));
      master.onOutput((text) => {
        printed += text;
        const [, uid, address = '', port, path = '', folder] = GREETING.exec(printed) ?? [];
        if (folder !== undefined) resolve({ isRoot: uid === '0', address, port: Number(port), path, folder });
        // Text that the login shell prints would be mixed into the output of every command.
        else if (!'seaworthy '.startsWith(printed.slice(0, 10)))
          resolve(`its login shell prints text of its own (${printed.trim().split('\n')[0]})`);
      });
    });
    return await awaitWithin(login, {
      timeoutMs,
      onExpiry: () => `the login did not finish within ${timeoutMs} ms`,
    });
  }

  #arguments(isMaster: 'yes' | 'no', command: string): string[] {
    const { host, ssh, socket } = this.#plan;
    const shared = ['-o', `ControlMaster=${isMaster}`, '-S', socket.replaceAll('%', '%%')];
    return [...shared, ...sshFlags(ssh), '--', host, `exec ${command}`];
  }
}

/** Quotes the words for a shell, because `ssh` passes its command to the login shell as a single string. */
function quote(words: readonly string[]): string {
  return words.map((word) => `'${word.replaceAll("'", String.raw`'\''`)}'`).join(' ');
}
