// usage: node readme-commands.mjs [STEP…]
// Runs the README's commands that need no Docker, with short time limits, on a built checkout and on any operating system.
// The steps are cluster, restart, init, maelstrom and chaos. BASE_PORT (default 12000) is the first of the servers' 120 ports.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { connect } from '@seaworthy/client';

const inPackages = (path) => fileURLToPath(new URL(`../../packages/${path}`, import.meta.url));
const SERVER = inPackages('kv-server/bin/seaworthy-server.js');
const CLIENT = inPackages('client/bin/seaworthy.js');
const CHAOS = inPackages('chaos/bin/seaworthy-chaos.js');
const PORT = Number(process.env.BASE_PORT ?? 12000);
const IS_WINDOWS = process.platform === 'win32';
/** Wine has no junctions. */
const HAS_LINKS = process.env.WINEPREFIX === undefined;
/** On a busy machine, late faults prolong a run by up to three minutes. */
const LIMIT_MS = 420_000;
const STEPS = { cluster, restart, init, maelstrom, chaos };

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(STEPS);
for (const name of names) assert(Object.hasOwn(STEPS, name), `there is no step ${name}`);
const folder = mkdtempSync(join(tmpdir(), 'seaworthy readme '));
const programs = [];

for (const name of names) {
  try {
    console.log(`ok ${name}: ${await STEPS[name]()}`);
  } catch (error) {
    console.error(`FAILED ${name}:`, error);
    for (const { output } of programs) console.error(output.slice(-6000));
    process.exitCode = 1;
  }
  await Promise.all(programs.splice(0).map((program) => program.kill()));
}
if (process.exitCode === 1) console.error(`The files are in ${folder}`);
else rmSync(folder, { recursive: true, maxRetries: 10 });

async function cluster() {
  const up = start([SERVER, 'up', '--nodes', 3, '--base-port', PORT]);
  await awaitReady(up, PORT);
  const kv = await connect({ endpoints: `127.0.0.1:${PORT}` });
  try {
    await kv.put('users/ann', 'guest');
    assert((await kv.cas('users/ann', 'guest', 'admin')).succeeded);
    const users = [];
    for await (const user of kv.list({ prefix: 'users/' })) users.push([user.key, user.text]);
    assert.deepEqual(users, [['users/ann', 'admin']]);
  } finally {
    await kv.close();
  }
  await lockCommand();
  await up.kill();
  const isLocked = (node) =>
    existsSync(join(folder, 'data', node, 'lock')) && read('data', node, 'lock') !== '';
  await until('the nodes to release their data', () => !['n1', 'n2', 'n3'].some(isLocked));
  return 'three nodes served the client and `seaworthy lock`';
}

/** The locked command is a script of the same kind as npm itself, and as the commands that npm installs. */
async function lockCommand() {
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  writeFileSync(
    join(folder, 'job.cjs'),
    `require('fs').writeFileSync('job.json', JSON.stringify(process.argv.slice(2))); process.exit(7);`,
  );
  writeFileSync(join(bin, 'job.cmd'), '@"%JOB_NODE%" job.cjs %*\r\n');
  writeFileSync(join(bin, 'job'), '#!/bin/sh\nexec "$JOB_NODE" job.cjs "$@"\n', { mode: 0o755 });
  const words = ['test', 'a b', '', 'a&b|c>d', 'say "a&b"', '^(!OS!)', 'C:\\a b\\', '$HOME', '%OS%'];
  const lock = start([CLIENT, 'lock', 'job', '--', 'job', ...words], {
    SEAWORTHY_ENDPOINTS: `127.0.0.1:${PORT}`,
    PATH: `${bin}${delimiter}${process.env.PATH}`,
    JOB_NODE: process.execPath,
  });
  assert.equal(await lock.ended, 7);
  assert.deepEqual(JSON.parse(read('job.json')), words);
}

async function restart() {
  const serve = (port) =>
    start([
      SERVER,
      '--node-id=n1',
      '--data-dir=single',
      `--listen-clients=127.0.0.1:${port}`,
      `--listen-peers=127.0.0.1:${port + 100}`,
    ]);
  const first = serve(PORT + 10);
  await awaitReady(first, PORT + 10);
  if (!IS_WINDOWS) first.child.kill('SIGSTOP');
  const second = serve(PORT + 11);
  await second.ended;
  assert.match(second.output, /is in use by process/);
  await first.kill();
  // Imitate a reboot in another network: the process id now belongs to another program, and the host name has changed.
  const owner = { ...JSON.parse(read('single', 'lock')), pid: process.pid, host: 'former-name' };
  writeFileSync(join(folder, 'single', 'lock'), JSON.stringify(owner));
  await awaitReady(serve(PORT + 10), PORT + 10);
  return 'a live lock held, and a stale one was replaced';
}

async function init() {
  assert.equal(await start([CHAOS, 'init']).ended, 0);
  const { verdict, faults } = await run('init', [
    join('chaos', 'test.mjs'),
    '--nemesis=kill',
    '--time-limit=10',
  ]);
  assert.equal(verdict, 'invalid');
  assert.deepEqual([...new Set(faults.windows.map(({ status }) => status))], ['installed']);
  return `the example's bug was found, with ${faults.installed} kills`;
}

async function maelstrom() {
  const test = (faults) =>
    run(
      faults,
      [
        '-w',
        'broadcast',
        '--bin',
        inPackages('chaos/examples/maelstrom/broadcast.mjs'),
        '--time-limit=8',
        '--rate=30',
        `--nemesis=${faults}`,
      ],
      'test',
    );
  const runs = [await test('duplicate'), await test('partition'), await test('kill')];
  assert.deepEqual(
    runs.map(({ verdict, faults }) => `${verdict} ${faults.installed}`),
    ['valid 1', 'invalid 1', 'invalid 1'],
  );
  return 'the example survived duplicates, and lost messages in a partition and a kill';
}

async function chaos() {
  const { verdict, reasons, faults, output } = await run('default', [
    '--env=local',
    '--nodes=3',
    '--rate=30',
    '--time-limit=20',
    // An emulated or busy machine is slow, and this run does not test throughput.
    '--min-operations=100',
  ]);
  assert.equal(verdict, 'valid', reasons.join('\n'));
  if (IS_WINDOWS) assert.match(output, /Windows has no SIGSTOP; use containers/);
  const kinds = new Set(
    faults.windows.filter(({ status }) => status === 'installed').map(({ kind }) => kind),
  );
  return `valid under ${[...kinds].join(', ')}`;
}

async function run(name, flags, command = 'run') {
  const runner = start([
    CHAOS,
    command,
    ...flags,
    '--store=store',
    `--name=${name}`,
    '--seed=1',
    command === 'run' ? '--interval=2' : '--nemesis-interval=2',
  ]);
  assert([0, 1, 2].includes(await runner.ended), 'the run has no verdict');
  const [newest] = readdirSync(join(folder, 'store', name)).sort();
  const path = HAS_LINKS ? ['store', 'latest'] : ['store', name, newest];
  assert.match(read(...path, 'index.html'), /<html/);
  return { ...JSON.parse(read(...path, 'results.json')), output: runner.output };
}

function start(args, variables = {}) {
  const child = spawn(process.execPath, args.map(String), {
    cwd: folder,
    env: { ...process.env, ...variables },
    timeout: LIMIT_MS,
    killSignal: 'SIGKILL',
  });
  const ended = new Promise((resolve) => child.once('close', resolve));
  const kill = () => {
    child.kill('SIGKILL');
    return ended;
  };
  const program = { child, ended, kill, output: '' };
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text) => (program.output += text));
  programs.push(program);
  return program;
}

async function awaitReady({ child }, port) {
  await until(`a server on port ${port}`, async () => {
    assert.equal(child.exitCode, null, 'the server has exited');
    const request = fetch(`http://127.0.0.1:${port}/readyz`, { signal: AbortSignal.timeout(5000) });
    return (await request.catch(() => undefined))?.ok;
  });
}

async function until(what, isDone) {
  for (const deadline = performance.now() + LIMIT_MS; !(await isDone()); await delay(200))
    assert(performance.now() < deadline, `timed out waiting for ${what}`);
}

function read(...path) {
  return readFileSync(join(folder, ...path), 'utf8');
}
