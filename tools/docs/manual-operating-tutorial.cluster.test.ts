import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { freePorts, ManualPage, TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { installCommands } from './install-commands.test.support.ts';

const PORTS = ['7400', '7401', '7402', '7500', '7501', '7502'];
/**
 * Commands that may fail. `doctor` also checks the disk of this machine, and `wait` returns the exit status of the
 * killed node.
 */
const MAY_FAIL = /^(?:seaworthy doctor|kill -9)/;

interface Step {
  readonly command: string;
  /** The output that the page shows, if any. */
  readonly shown: string;
}

/** An `sh` block is one step, and a `console` block has one step for each prompt. */
function stepsOf(markdown: string): Step[] {
  return [...markdown.matchAll(/^```(sh|console)\n([^]*?)^```/gm)].flatMap(([, language, code = '']) =>
    language === 'sh'
      ? [{ command: code, shown: '' }]
      : [...code.matchAll(/^\$ (.*)\n((?:[^$].*\n)*)/gm)].map(([, command = '', shown = '']) => ({
          command,
          shown,
        })),
  );
}

/** An ellipsis matches any text. Columns may have any width, since their width depends on the ports and ids. */
function patternOf(shown: string): RegExp {
  const escaped = shown.trimEnd().replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
  return new RegExp(`^${escaped.replaceAll(/ +/g, '[ \t]+').replaceAll('…', '[^]*')}\\s*$`);
}

it.each(['operating/tutorial.md', 'operating/undo-a-mistake.md'])(
  '%s runs in one shell, and prints the output that the page shows',
  async (page) => {
    const directory = await mkdtemp(join(tmpdir(), 'seaworthy-tutorial-'));
    await installCommands(join(directory, 'node_modules/.bin'));
    const ports = await freePorts(PORTS.length);
    const steps = stepsOf(
      ManualPage.read(page)
        .text.replace(/^npm install .*\n/m, '')
        .replaceAll(/\b7[45]0[0-2]\b/g, (port) => String(ports[PORTS.indexOf(port)])),
    );
    const script = steps.map(({ command }, at) => {
      const onFailure = MAY_FAIL.test(command) ? 'true' : `{ tail ${at}.out *.log; exit 1; }`;
      return `echo step ${at}\n{ ${command}\n} > ${at}.out 2>&1 || ${onFailure}`;
    });
    // The shell leads a process group, so that a failed run leaves no node behind.
    const shell = new TestProcess('bash', ['-c', script.join('\n')], { cwd: directory, detached: true });
    onTestFinished(async () => {
      const { pid, exitCode } = shell.child;
      try {
        if (pid !== undefined && exitCode !== 0) process.kill(-pid, 'SIGKILL');
      } catch {
        // The group has ended already.
      }
      await rm(directory, { recursive: true, maxRetries: 5 });
    });

    expect(await shell.exited({ timeoutMs: 180_000 }), shell.output).toBe(0);
    expect(steps.filter(({ shown }) => shown !== '')).not.toEqual([]);
    for (const [at, { command, shown }] of steps.entries())
      if (shown !== '')
        expect(await readFile(join(directory, `${at}.out`), 'utf8'), command).toMatch(patternOf(shown));
  },
);
