import { spawnSync } from 'node:child_process';
import { copyFile, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ManualPage, TestProcess } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const CLI = join(ROOT, 'packages/chaos/bin/seaworthy-chaos.js');
const PAGE = ManualPage.read('guides/test-your-system.md');
const EXIT_CODES = { VALID: 0, INVALID: 1, UNKNOWN: 2, Shrunk: 0 };
/** The longest step takes up to five minutes, and longer on a busy machine. */
const STEP_MS = 600_000;

const HAS_ETCD = spawnSync('etcd', ['--version']).status === 0;
const HAS_NAMESPACES =
  spawnSync(
    'unshare',
    [process.getuid?.() === 0 ? '-n' : '-Urn', 'sh', '-c', 'ip link add type bridge && iptables -S'],
    { env: { PATH: `${process.env['PATH']}:/usr/sbin:/sbin` } },
  ).status === 0;

/** The words of a command of a section. */
function commandOf(heading: string, at = 0): string[] {
  return (PAGE.section(heading).blocks('sh')[at] ?? '').trim().split(' ');
}

/**
 * Writes the files that a section shows, each of which begins with a comment that gives its name. Then it applies the
 * section's single-line diffs.
 */
async function edit(project: string, section: ManualPage): Promise<void> {
  for (const source of section.blocks('js'))
    await writeFile(join(project, /^\/\/ (\S+)\n/.exec(source)?.[1] ?? ''), source);
  for (const diff of section.blocks('diff')) {
    const [, name = '', before = '', after = ''] = /^--- (.+)\n-(.+)\n\+(.+)\n$/.exec(diff) ?? [];
    const source = await readFile(join(project, name), 'utf8');
    expect(source).toContain(before);
    await writeFile(join(project, name), source.replace(before, after));
  }
}

/**
 * Performs the steps of a section. Both the page and the run must show the verdict and the `lines`. Returns the output
 * of the run.
 */
async function follow(
  project: string,
  heading: string,
  verdict: keyof typeof EXIT_CODES,
  ...lines: readonly RegExp[]
): Promise<string> {
  const section = PAGE.section(heading);
  await edit(project, section);
  const [npx, command, ...args] = commandOf(heading);
  expect([npx, command]).toEqual(['npx', 'seaworthy-chaos']);
  const run = new TestProcess(process.execPath, [CLI, ...args], {
    cwd: project,
    env: { ...process.env, INIT_CWD: project },
  });
  expect(await run.exited({ timeoutMs: STEP_MS }), `${heading}:\n${run.output}`).toBe(EXIT_CODES[verdict]);
  for (const line of [new RegExp(`^${verdict}\\b`, 'm'), ...lines]) {
    expect(section.blocks('text').join('')).toMatch(line);
    expect(run.stdout).toMatch(line);
  }
  return run.stdout;
}

it.skipIf(!HAS_ETCD || !HAS_NAMESPACES)(
  "the runner's tutorial finds a stale read in etcd, and passes once the client is corrected",
  async () => {
    const project = await mkdtemp(join(tmpdir(), 'seaworthy-tutorial-'));
    onTestFinished(() => rm(project, { recursive: true }));
    await symlink(join(ROOT, 'node_modules'), join(project, 'node_modules'));

    await follow(project, 'Start the cluster', 'UNKNOWN', /^3 nodes are running/m, /no client yet/);
    await edit(project, PAGE.section('Add a client'));
    await follow(project, 'Pass without faults', 'VALID');
    await follow(project, 'Partition the network', 'INVALID', /not linearizable/, /installed \(.*partition/);
    expect(await readFile(join(project, 'store/latest/index.html'), 'utf8')).toContain('not linearizable');

    // Which faults remain depends on timing, as the page says.
    const shrunk = await follow(project, 'Shrink the run', 'Shrunk', /^Hit rate: +fails in \d+ of \d+ runs/m);
    const [cp, shown, copy = ''] = commandOf('Shrink the run', 1);
    expect([cp, shown]).toEqual(['cp', expect.stringMatching(/^store\/.*\/shrunk-plan\.json$/)]);
    await copyFile(/^Plan: +(.+)$/m.exec(shrunk)?.[1] ?? '', join(project, copy));

    await follow(project, 'Correct the setting', 'VALID');
    await follow(project, 'Run it in CI', 'VALID', /^VALID after 2 of 2 runs/m);
    const junit = await readFile(join(project, 'chaos.xml'), 'utf8');
    expect(junit.match(/<testsuite /g)).toHaveLength(2);
    expect(junit).not.toMatch(/<failure|<error/);
  },
  1_200_000,
);

it("the CI workflow in the runner's tutorial runs the same command as the page, with more seeds", () => {
  const [workflow = ''] = PAGE.section('Run it in CI').blocks('yaml');
  expect(workflow.replace(/--test-count \d+/, '--test-count 2')).toContain(
    commandOf('Run it in CI').join(' '),
  );
});
