import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { closeSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { programArgs, TestProcess, until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import type { EnvironmentOptions } from '../../environment.ts';
import { LOCAL_SHELL, runIn, type Shell } from '../../shell.ts';
import { HAS_DISKS } from './has-disks.test.support.ts';
import { NodeDisks } from './node-disks.ts';

/**
 * A program that appends each numbered record to one file, and also writes it in place in a preallocated file. It syncs
 * both files, and only then prints the number.
 */
const WRITER = `
const fs = require('node:fs');
const [log, table] = ['log', 'table'].map((name) => fs.openSync(process.argv[1] + '/' + name, 'w'));
fs.ftruncateSync(table, 1 << 20);
fs.fsyncSync(fs.openSync(process.argv[1], 'r'));
for (let n = 0; ; n++) {
  const record = String(n).padStart(9, '0') + '\\n';
  fs.writeSync(log, record);
  fs.writeSync(table, record, n * 10);
  fs.fdatasyncSync(log);
  fs.fdatasyncSync(table);
  fs.writeSync(1, record);
}`;

async function makeDisk(options: Partial<EnvironmentOptions> = {}, machine: Shell = LOCAL_SHELL) {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-disks-'));
  const pids: number[] = [];
  const disks = new NodeDisks(
    {
      nodes: ['n1'],
      runId: 'test',
      directory,
      facilities: ['disk'],
      diskMegabytes: 32,
      ...options,
    },
    () => ({ machine, pids: () => Promise.resolve(pids), tail: () => [] }),
  );
  onTestFinished(async () => {
    await disks.remove();
    rmSync(directory, { recursive: true });
  });
  await disks.create('n1');
  const data = disks.dataDir('n1') ?? '';
  return { disks, data, directory, pids, file: (name: string): string => join(data, name) };
}

/** The folder, mounts and loop devices of the disk with this data directory. */
function traces(data: string): string[] {
  const folder = dirname(dirname(data));
  const lists = [readFileSync('/proc/mounts', 'utf8'), execFileSync('/sbin/losetup', ['-a']).toString()];
  const lines = lists.flatMap((text) => text.split('\n')).filter((line) => line.includes(folder));
  return existsSync(folder) ? [folder, ...lines] : lines;
}

describe.runIf(HAS_DISKS)('the disk of a node', () => {
  it('loses appends, overwrites, files and renames that were not synced', async () => {
    const { disks, data, file } = await makeDisk();
    expect(readdirSync(data)).toEqual([]);
    // Any program that syncs the whole machine in between saves the writes, so there are several attempts.
    await until('a power loss without a foreign sync', async () => {
      for (const name of ['appended', 'overwritten', 'replaced']) writeFileSync(file(name), 'old');
      rmSync(file('created'), { force: true });
      await disks.sync();
      appendFileSync(file('appended'), '12345');
      writeFileSync(file('overwritten'), 'new', { flag: 'r+' });
      writeFileSync(file('created'), '1234567');
      writeFileSync(file('next'), 'new');
      renameSync(file('next'), file('replaced'));
      const { files, lostFiles, lostBytes } = await disks.powerCycle('n1');
      return files === 4 && lostFiles === 4 && lostBytes === 5 + 3 + 7 + 3;
    });
    const contents = readdirSync(data).map((name) => readFileSync(file(name), 'utf8'));
    expect(contents).toEqual(['old', 'old', 'old']);
  });

  it('reports whether a node has written to it since the start of the run', async () => {
    const { disks, file } = await makeDisk();
    writeFileSync(file('settings'), 'from the set-up');
    await disks.sync();
    expect(await disks.powerCycle('n1')).toMatchObject({ files: 1, isUnused: true });
    writeFileSync(file('log'), 'data');
    expect(await disks.powerCycle('n1')).toMatchObject({ isUnused: false });
  });

  it('keeps all that a writer had synced when it was killed', async () => {
    const { disks, data, file } = await makeDisk();
    for (let round = 1; round <= 5; round++) {
      const writer = spawn(process.execPath, ['-e', WRITER, data], { stdio: ['ignore', 'pipe', 'inherit'] });
      let acknowledged = '';
      writer.stdout.on('data', (records) => {
        acknowledged += String(records);
        if (acknowledged.length > round * 100) writer.kill('SIGKILL');
      });
      await once(writer, 'close');
      await disks.powerCycle('n1');
      expect(acknowledged).not.toBe('');
      for (const name of ['log', 'table'])
        expect(readFileSync(file(name), 'utf8').slice(0, acknowledged.length)).toBe(acknowledged);
    }
  });

  it('stops a writer before it syncs, and tears its write at a sector boundary', async () => {
    const { disks, data, pids } = await makeDisk();
    const writer = spawn(process.execPath, ['-e', WRITER, data], { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void writer.kill('SIGKILL'));
    pids.push(writer.pid as number);
    await once(writer.stdout.resume(), 'data');
    expect(await disks.stopAt('n1', 'replacement', 100)).toBeUndefined();
    await once(writer.stdout, 'data');
    const write = await disks.stopAt('n1', 'append', 30_000);
    const written = readFileSync(join(data, 'log'), 'utf8');
    writer.kill('SIGKILL');
    await once(writer, 'close');
    await disks.powerCycle('n1');
    expect(readFileSync(join(data, 'log'))).toHaveLength(written.length - 10);
    expect(await write?.tear()).toBe(true);
    expect(readFileSync(join(data, 'log'), 'utf8')).toBe(written.slice(0, -(written.length % 512)));
  });

  it('loses acknowledged writes if the writer answers without waiting for a stalled sync', async () => {
    const { disks, data, pids } = await makeDisk();
    const program = `const log = fs.createWriteStream('log', { flags: fs.constants.O_CREAT | fs.constants.O_WRONLY | fs.constants.O_SYNC });
      setInterval(() => (log.write('x'), fs.writeSync(1, 'x')), 5)`;
    const writer = spawn(process.execPath, ['-e', program], { cwd: data });
    onTestFinished(() => void writer.kill('SIGKILL'));
    pids.push(writer.pid as number);
    let answers = 0;
    writer.stdout.on('data', (chunk: Buffer) => (answers += chunk.length));
    while (answers < 20) await once(writer.stdout, 'data');
    expect(await disks.stopAt('n1', 'stall', 30_000)).toBeDefined();
    writer.kill('SIGKILL');
    await once(writer, 'close');
    await disks.powerCycle('n1');
    expect(answers - readFileSync(join(data, 'log')).length).toBeGreaterThan(1);
  });

  it('stops a writer after it has replaced a file', async () => {
    const { disks, data, pids } = await makeDisk();
    const program = "setInterval(() => (fs.writeFileSync('next', 'x'), fs.renameSync('next', 'state')), 20)";
    const writer = spawn(process.execPath, ['-e', program], { cwd: data });
    onTestFinished(() => void writer.kill('SIGKILL'));
    pids.push(writer.pid as number);
    expect(await disks.stopAt('n1', 'replacement', 30_000)).toBeDefined();
    expect(readdirSync(data)).toContain('state');
  });

  it('is mounted again although another program still holds the old filesystem', async () => {
    const { disks, file } = await makeDisk();
    writeFileSync(file('a'), 'synced');
    await disks.sync();
    const held = openSync(file('a'), 'r');
    await disks.powerCycle('n1').finally(() => closeSync(held));
    appendFileSync(file('a'), ' and more');
    expect(readFileSync(file('a'), 'utf8')).toBe('synced and more');
  });

  it('can be filled so that even root cannot write, until the space is freed', async () => {
    const { disks, data, file } = await makeDisk();
    await disks.fill('n1');
    expect(readdirSync(data)).toEqual([]);
    expect(() => writeFileSync(file('a'), 'x')).toThrow(/ENOSPC/);
    await disks.free('n1');
    writeFileSync(file('a'), Buffer.alloc(1 << 20));
  });

  it.each([undefined, { frozenMs: 50, thawedMs: 10 }])('blocks a writer in a freeze (%j)', async (cycle) => {
    const { disks, data, pids } = await makeDisk();
    const writer = spawn(process.execPath, ['-e', WRITER, data], { stdio: 'ignore' });
    const closed = once(writer, 'close');
    pids.push(writer.pid as number);
    try {
      await disks.freeze('n1', cycle);
      await until('the writer to wait', async () => (await disks.blocked('n1')) >= (cycle ? 3 : 1));
    } finally {
      await disks.thaw('n1');
      writer.kill('SIGKILL');
      await closed;
    }
  });

  it('does not touch another filesystem that has been mounted in its place', async () => {
    const [own, other] = [await makeDisk(), await makeDisk()];
    writeFileSync(other.file('a'), 'data');
    const mount = dirname(own.data);
    await runIn(LOCAL_SHELL, ['umount', mount]);
    await runIn(LOCAL_SHELL, ['mount', '--bind', dirname(other.data), mount]);
    const { disks } = own;
    const attempts = [
      ...[() => disks.powerCycle('n1'), () => disks.fill('n1'), () => disks.freeze('n1')],
      () => disks.damage('n1', 'a', { kind: 'flip', at: 0, bit: 0 }),
    ];
    for (const attempt of attempts)
      await expect(attempt()).rejects.toThrow(/not the filesystem that this run/);
    await disks.remove();
    expect(readFileSync(other.file('a'), 'utf8')).toBe('data');
  });

  it('leaves only a copy of its data behind if `keepData` is set', async () => {
    const { disks, data, directory, file } = await makeDisk({ keepData: true });
    mkdirSync(file('wal'));
    writeFileSync(file('wal/1'), 'data');
    await disks.freeze('n1');
    expect(traces(data)).toHaveLength(3);
    await disks.remove();
    expect(traces(data)).toEqual([]);
    expect(readFileSync(join(directory, 'data/n1/wal/1'), 'utf8')).toBe('data');
  });

  it('is removed after SIGKILL of the runner, even if it was frozen', async () => {
    const program = programArgs(new URL('frozen-runner.test.support.ts', import.meta.url));
    const runner = new TestProcess(process.execPath, [...program], { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void runner.child.kill('SIGKILL'));
    const data = await runner.until('the data directory', ({ lines }) => lines[0]);
    expect(traces(data)).toHaveLength(3);
    runner.child.kill('SIGKILL');
    await until('the disk to be gone', () => traces(data).length === 0);
  });

  it('is unavailable without root, and says so', async () => {
    const nobody: Shell = (argv) => ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups', ...argv];
    const { disks } = await makeDisk({}, nobody);
    expect(disks.dataDir('n1')).toBeUndefined();
    expect(await disks.unavailable('device')).toBe('n1 cannot have a disk of its own: it needs root');
  });
});
