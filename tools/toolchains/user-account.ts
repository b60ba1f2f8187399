import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, closeSync, mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface Toolchain {
  readonly name: string;
  readonly node: string;
  /** By default, the npm that this Node.js ships. */
  readonly npm?: string;
}

/**
 * The environment variables that tell how this machine reaches the registry and the container engine. No other variable
 * is inherited.
 */
const INHERITED =
  /^(NODE_EXTRA_CA_CERTS|(HTTPS?|NO)_PROXY|NPM_CONFIG_REGISTRY|DOCKER_HOST|SEAWORTHY_BASE_IMAGE)$/i;
const STEP_TIMEOUT = '30m';

/** A temporary folder with what a new user has: an empty `home`, a `toolchain`, and the fresh clone `seaworthy`. */
export class UserAccount {
  readonly toolchain: Toolchain;
  readonly #folder = mkdtempSync(join(tmpdir(), 'seaworthy-user-'));
  readonly #logs: string;
  readonly #env: NodeJS.ProcessEnv = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => INHERITED.test(name))),
    HOME: join(this.#folder, 'home'),
    PATH: `${this.#folder}/toolchain/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`,
  };

  constructor(toolchain: Toolchain, logs: string) {
    this.toolchain = toolchain;
    this.#logs = logs;
  }

  /** Installs the toolchain and clones the repository's last commit. Returns the versions. */
  setUp(repository: string): string {
    const { node, npm } = this.toolchain;
    // Some tests start programs as another user.
    chmodSync(this.#folder, 0o755);
    mkdirSync(join(this.#folder, 'home'));
    rmSync(this.#logs, { recursive: true, force: true });
    mkdirSync(this.#logs, { recursive: true });
    // Unlike the npm package `node`, the conda-forge build includes the npm version that ships with that Node.js
    // release.
    const prefix = join(this.#folder, 'toolchain');
    execFileSync('micromamba', ['create', '-y', '-q', '-p', prefix, '-c', 'conda-forge', `nodejs=${node}`]);
    execFileSync('git', ['clone', '--quiet', repository, join(this.#folder, 'seaworthy')]);
    const ask = (program: string, ...args: string[]): string =>
      execFileSync(program, args, { cwd: this.#folder, env: this.#env, encoding: 'utf8' }).trim();
    if (npm !== undefined) ask('npm', 'install', '--global', '--prefix', prefix, `npm@${npm}`);
    return `Node.js ${ask('node', '--version')}, npm ${ask('npm', '--version')}`;
  }

  /** Runs a shell script in the folder, with its output in a file. */
  async run(name: string, script: string): Promise<{ isOk: boolean; log: string }> {
    const log = join(this.#logs, `${name.replace(/\W/g, '-')}.log`);
    const output = openSync(log, 'w');
    // With --foreground, the script stays in this process group and so gets Ctrl-C.
    const shell = spawn('timeout', ['--foreground', STEP_TIMEOUT, 'bash', '-exo', 'pipefail', '-c', script], {
      cwd: this.#folder,
      env: this.#env,
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    await once(shell, 'exit');
    return { isOk: shell.exitCode === 0, log };
  }

  remove(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
