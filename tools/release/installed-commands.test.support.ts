import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { TestProcess } from '@seaworthy/test-support';
import { expect, onTestFinished } from 'vitest';

const run = promisify(execFile);

/** A command of an installed package. It records the subcommands that it was run with. */
export class InstalledCommand {
  readonly #project: string;
  readonly #program: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #lines: string[] = [];

  constructor(project: string, name: string, env: NodeJS.ProcessEnv = {}) {
    this.#project = project;
    this.#program = join(project, 'node_modules', '.bin', name);
    this.#env = { ...process.env, ...env };
  }

  /** Runs the command and returns its output. Rejects unless the exit code is 0. */
  async run(line: string, input = ''): Promise<string> {
    this.#lines.push(line);
    const running = run(this.#program, line.split(' '), { cwd: this.#project, env: this.#env });
    running.child.stdin?.on('error', () => undefined).end(input);
    return (await running).stdout;
  }

  /**
   * Starts a command that runs until Ctrl-C, and waits until it prints `expected`. Returns a function that stops the
   * command.
   */
  async start(line: string, expected: RegExp): Promise<() => Promise<void>> {
    this.#lines.push(line);
    const command = new TestProcess(this.#program, line.split(' '), {
      cwd: this.#project,
      env: this.#env,
      stdio: 'pipe',
    });
    const stop = async (): Promise<void> => void (await command.stop('SIGINT'));
    onTestFinished(stop);
    await command.printed(expected);
    return stop;
  }

  /** Puts a file into the project. */
  async write(name: string, text: string): Promise<void> {
    await writeFile(join(this.#project, name), text);
  }

  /**
   * The subcommands that are listed in the help but have not been run. `pattern` finds their names in the help of
   * `parent`.
   */
  async notRun(pattern: RegExp, parent = ''): Promise<string[]> {
    const help = await this.run(parent === '' ? 'help' : `${parent} --help`);
    // Examples may follow the list of commands.
    const list = /^Commands:\n(?:.+\n)+/m.exec(help)?.[0] ?? help;
    const names = [...list.matchAll(pattern)].map(([, name = '']) => `${parent} ${name}`.trim());
    expect(names, help).not.toEqual([]);
    return names.filter(
      (name) => !name.endsWith('help') && !this.#lines.some((line) => `${line} `.startsWith(`${name} `)),
    );
  }
}
