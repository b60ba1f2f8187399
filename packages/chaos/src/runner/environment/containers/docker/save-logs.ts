import { closeSync, createReadStream, fstatSync, openSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { ChaosError, messageOf } from '../../../../errors.ts';
import { markIncomplete, takeLastLine } from '../../logs/log-ends.ts';
import { appendStamps, type Stamp } from '../../logs/stamps.ts';
import { runCommand } from '../../process/run-command.ts';
import { temporaryFolder } from '../../process/cleanup/temporary-folder.ts';
import { isPodman } from './docker-cli.ts';
import { findTears, insertNewlines } from './torn-lines.ts';

export interface SaveOptions {
  /** Only output after this time, in ISO 8601, is saved. By default everything is saved. */
  readonly since?: string | undefined;
  /** The history's clock. If it is given, the lines of the log get timestamps. */
  readonly now?: (() => number) | undefined;
}

/** Enough for the engine's timestamp at the start of a line. */
const HEAD_BYTES = 40;
const TIMESTAMP = /^(\d{4}-\d\d-\d\dT[\d:]{8})(\.\d+)?(Z|[+-]\d\d:\d\d) /;
/** Lines that follow each other more closely than this share a stamp. */
const RESOLUTION_NS = 1e5;
const BATCH = 4096;
const READ_MS = 30_000;

/** What a container has printed. `flags` are those of `docker logs`. */
export async function readLogs(container: string, flags: readonly string[] = []): Promise<string> {
  const folder = await temporaryFolder('seaworthy-log-');
  try {
    // Write both streams to one file, so that standard output and standard error keep their relative order.
    const path = join(folder.path, 'log');
    const { failure } = await appendOutput([...flags, container], path, READ_MS);
    const text = await readFile(path, 'utf8');
    if (failure === undefined) return text;
    throw new ChaosError('environment_failed', `docker logs: ${failure}: ${text.slice(-200).trim()}`);
  } finally {
    await folder.remove();
  }
}

/** Adds to a file what a container has printed. If the engine does not deliver all of it, the file says so. */
export async function saveLogs(container: string, path: string, options: SaveOptions = {}): Promise<void> {
  const { start, failure } = await appendWithStamps(container, path, options).catch((error: unknown) => {
    markIncomplete(path, messageOf(error));
    throw error;
  });
  // The last line is the error of the `docker` command, which must not be taken for the node's output.
  if (failure !== undefined) markIncomplete(path, takeLastLine(path, start) || failure);
}

async function appendWithStamps(
  container: string,
  path: string,
  { since, now }: SaveOptions,
): ReturnType<typeof appendOutput> {
  const args = [...(since === undefined ? [] : ['--since', since]), container];
  // The engine also puts timestamps inside long and unfinished lines, where they cannot be distinguished from the text.
  // So the log is saved without timestamps, and a second copy provides the time of each line.
  const folder = await temporaryFolder('seaworthy-log-');
  try {
    const timed = join(folder.path, 'log');
    const [saved, copied] = await Promise.all([
      appendOutput(args, path),
      appendOutput(['--timestamps', ...args], timed),
    ]);
    const tears = await findTears(path, saved.start, timed);
    // Podman stores whatever it has read as a piece, so there a short piece is no sign of an exit.
    if ((saved.failure ?? copied.failure) === undefined && tears.log.length > 0 && !(await isPodman())) {
      insertNewlines(path, tears.log);
      insertNewlines(timed, tears.timed);
    }
    if (now !== undefined) await copyStamps(timed, path, saved.start, Date.now() - now() / 1e6);
    return saved;
  } finally {
    await folder.remove();
  }
}

/** `start` is the size that the file had before. */
async function appendOutput(
  args: readonly string[],
  path: string,
  timeoutMs = Infinity,
): Promise<{ start: number; failure: string | undefined }> {
  const file = openSync(path, 'a');
  try {
    const { size } = fstatSync(file);
    const { error, failure } = await runCommand(['docker', 'logs', ...args], {
      stdio: ['ignore', file, file],
      timeoutMs,
      detached: false,
    });
    if (error !== undefined) throw error;
    return { start: size, failure };
  } finally {
    closeSync(file);
  }
}

/**
 * Gives each line of `log`, starting at the offset `start`, the timestamp of the corresponding line in `timed`.
 * `originMs` is the time at which the run began.
 */
export async function copyStamps(timed: string, log: string, start: number, originMs: number): Promise<void> {
  const heads = scanLines(timed, 0);
  let pending: string[] = [];
  let position = 0;
  let stamps: Stamp[] = [];
  try {
    for await (const lines of scanLines(log, start)) {
      for (const { end } of lines) {
        while (position === pending.length) {
          const next = await heads.next();
          if (next.done === true) return;
          [pending, position] = [next.value.map(({ head }) => head), 0];
        }
        const [, second, fraction = '', zone = ''] = TIMESTAMP.exec(pending[position++] ?? '') ?? [];
        if (second === undefined) continue;
        const time = (Date.parse(second + zone) - originMs) * 1e6 + Number(`0${fraction}`) * 1e9;
        const last = stamps.at(-1);
        // The engine timestamps standard output and standard error separately, so times may go backwards slightly.
        if (last !== undefined && time < last.time + RESOLUTION_NS)
          stamps[stamps.length - 1] = { time: last.time, size: end };
        else stamps.push({ time, size: end });
      }
      if (stamps.length < BATCH) continue;
      appendStamps(log, stamps.slice(0, -1));
      stamps = stamps.slice(-1);
    }
  } finally {
    appendStamps(log, stamps);
    await heads.return();
  }
}

/**
 * Yields the first bytes and the end offset of each line, for one chunk of the file at a time. No complete line is held
 * in memory.
 */
async function* scanLines(
  path: string,
  start: number,
): AsyncGenerator<{ head: string; end: number }[], void> {
  let [offset, head] = [start, ''];
  for await (const chunk of createReadStream(path, { start, encoding: 'latin1' }) as AsyncIterable<string>) {
    const lines = [];
    for (let from = 0; from < chunk.length;) {
      const newline = chunk.indexOf('\n', from);
      const to = newline < 0 ? chunk.length : newline + 1;
      head += chunk.slice(from, Math.min(to, from + HEAD_BYTES - head.length));
      from = to;
      if (newline < 0) break;
      lines.push({ head, end: offset + to });
      head = '';
    }
    offset += chunk.length;
    yield lines;
  }
  if (head !== '') yield [{ head, end: offset }];
}
