import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePort, ManualPage, NODE_FLAGS, TestProcess } from '@seaworthy/test-support';
import { expect } from 'vitest';

const MODULES = fileURLToPath(new URL('../../node_modules', import.meta.url));
const RUNNER = fileURLToPath(new URL('run-programs.test.support.mjs', import.meta.url));

/** The compiler's settings are those that the manual recommends. They only check the types. */
const [TSCONFIG = ''] = ManualPage.read('reference/client.md#runtimes-and-bundlers').blocks('json');

const GLOBALS = `declare const kv: import('@seaworthy/client').Client;`;

/**
 * A wrapper that replaces the client library. It redirects the manual's addresses to the test's store, and sets a
 * timeout that is long enough for a busy machine.
 */
const CLIENT = `import * as client from '@seaworthy/client';
export * from '@seaworthy/client';
const here = (endpoints) => (/:740\\d\\b/.test(endpoints) ? process.env.SEAWORTHY_ENDPOINTS : endpoints);
const redirected = (create) => (first, second) => {
  const options = typeof first === 'string' || Array.isArray(first) ? { ...second, endpoints: first } : first;
  return create({ timeoutMs: 60_000, ...options, endpoints: here(options.endpoints) });
};
export const connect = redirected(client.connect);
export const createClient = redirected(client.createClient);`;

interface ProgramResult {
  readonly source: string;
  /** One entry for each call of `console.log`. */
  readonly printed: readonly string[];
  readonly error?: string;
}

/**
 * Treats the `ts` blocks of the manual's pages as the modules of a user's project. All pages share one compiler run and
 * one process, because starting the compiler and the process takes longer than running the programs.
 */
export class ManualPrograms {
  readonly #project: string;
  readonly #pages: ReadonlyMap<string, ManualPage>;
  readonly #diagnostics: string;
  #runner: TestProcess | null = null;

  private constructor(project: string, pages: ReadonlyMap<string, ManualPage>, diagnostics: string) {
    this.#project = project;
    this.#pages = pages;
    this.#diagnostics = diagnostics;
  }

  /** Checks the types of the pages, given by their paths, against the build of the packages. */
  static async compile(pages: ReadonlyMap<string, ManualPage>): Promise<ManualPrograms> {
    const project = await mkdtemp(join(tmpdir(), 'seaworthy-manual-'));
    await symlink(MODULES, join(project, 'node_modules'), 'junction');
    await mkdir(join(project, 'src'));
    const files = [
      ['package.json', '{ "type": "module" }'],
      ['tsconfig.json', TSCONFIG],
      ['client.js', CLIENT],
      ['src/globals.d.ts', GLOBALS],
      ...[...pages]
        .flatMap(([path, page]) => programsOf(path, page))
        .map(({ name, source }) => [`src/${name}.ts`, source] as const),
    ] as const;
    await Promise.all(files.map(([name, text]) => writeFile(join(project, name), text)));
    const tsc = new TestProcess(join(MODULES, '.bin', 'tsc'), ['--pretty', 'false'], { cwd: project });
    await tsc.exited();
    return new ManualPrograms(project, pages, tsc.output);
  }

  /** Expects the programs of a page to compile, to end, and to print what the comments after `console.log` say. */
  async check(page: string): Promise<void> {
    expect.soft(this.#typeErrors(page)).toEqual([]);
    const results = await this.#run(page);
    expect(results).not.toEqual([]);
    for (const { source, printed, error } of results) {
      expect(error, source).toBeUndefined();
      // Skip comments that end with an ellipsis, because they show only the beginning of the output.
      for (const [, line] of source.matchAll(/console\.log\(.*; \/\/ (.*[^…\n])$/gm))
        expect(
          printed.map((text) => text.replaceAll(/\s*\n\s*/g, ' ')),
          source,
        ).toContain(line);
    }
  }

  /** The compiler's messages about a page, and its messages that concern no particular page. */
  #typeErrors(page: string): string[] {
    return this.#diagnostics
      .split(/\n(?! )/)
      .filter((message) => message.startsWith(`src/${stemOf(page)}.`) || /^(?!src\/)./.test(message));
  }

  /** Runs the programs of a page in order, on one empty store. */
  async #run(page: string): Promise<ProgramResult[]> {
    const programs = programsOf(page, this.#pages.get(page) ?? ManualPage.of(''));
    const modules = await Promise.all(programs.map(({ name }) => this.#link(name)));
    const runner = (this.#runner ??= new TestProcess(process.execPath, [...NODE_FLAGS, RUNNER], {
      stdio: 'pipe',
    }));
    runner.stdout = '';
    runner.child.stdin?.write(`${JSON.stringify(modules)}\n`);
    try {
      await runner.until(`the programs of ${page} to end`, ({ stdout }) => stdout.endsWith(']\n'));
    } catch (error) {
      this.#runner = null;
      await runner.stop('SIGKILL');
      throw error;
    }
    const results = JSON.parse(runner.stdout) as Omit<ProgramResult, 'source'>[];
    return results.map((result, at) => ({ source: programs[at]?.source ?? '', ...result }));
  }

  /** Rejects if a program left something open that keeps the process alive, or if a program made the process fail. */
  async close(): Promise<void> {
    try {
      this.#runner?.child.stdin?.end();
      const code = (await this.#runner?.exited()) ?? 0;
      if (code !== 0) throw new Error(`the programs ended with ${code}:\n${this.#runner?.stderr}`);
    } finally {
      await rm(this.#project, { recursive: true });
    }
  }

  /** Prepares a program's source, which Node.js runs as it is. */
  async #link(name: string): Promise<string> {
    const module = join(this.#project, 'src', `${name}.ts`);
    let code = await readFile(module, 'utf8');
    // Other tests may use the ports of the manual's replicas at the same time.
    for (const port of new Set(code.match(/:760[1-3]\b/g)))
      code = code.replaceAll(port, `:${await freePort()}`);
    await writeFile(module, code.replaceAll(`from '@seaworthy/client'`, `from '../client.js'`));
    return module;
  }
}

function programsOf(path: string, page: ManualPage): { name: string; source: string }[] {
  return page.blocks('ts').map((source, at) => ({ name: `${stemOf(path)}.${at + 1}`, source }));
}

function stemOf(page: string): string {
  return page.replaceAll(/^\W+|\.md$/g, '').replaceAll('/', '-');
}
