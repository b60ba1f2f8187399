import { readFile } from 'node:fs/promises';

import { Archive, isArchive, outlinesOf, timeText } from '@seaworthy/client/backup';
import { describeBytes, inLine, printable, toJson } from '@seaworthy/client/internal';
import type { Command } from 'commander';

import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { newCommand, parse } from '../command-line.ts';
import { EXIT } from '../exit-codes.ts';
import { notAnArchive, restoreExitCode, RestoreMistake } from '../restore/restore-node.ts';
import { explainUnreadable } from '../restore/unreadable-file.ts';
import { ChangeFinder, itemsIn, type Change, type KeyFilter } from './changes.ts';
import { parsePoint } from './point.ts';
import { stateAt } from './state-at.ts';

const FLUSH_CHARACTERS = 1_048_576;
const CAUSES = { nobody: '-', expiry: '(lease expired)', unknown: '(unknown)' } as const;

interface Flags {
  readonly prefix?: string;
  readonly at?: string;
  readonly keyFile?: string;
  readonly json?: true;
}

function historyCommand(): Command {
  return newCommand(
    'history',
    `Reads an archive of "seaworthy backup --continuous", and prints each change of a key: its time, revision and user, put or
delete, the key, and the value. It needs no running cluster. Times are in UTC, and come from the leader's clock.`,
  )
    .argument('<ARCHIVE>')
    .argument('[KEY]')
    .option('--prefix <prefix>', 'All keys with this prefix, in place of KEY')
    .option('--at <point>', 'Print the keys as they were at this time or revision, for "seaworthy import"')
    .option('--key-file <path>', 'File with the secret that decrypts the archive')
    .option('--json', 'Print JSON, one object per line');
}

/** `seaworthy-server history`: resolves with an exit code. */
export async function history(argv: readonly string[]): Promise<number> {
  const command = historyCommand();
  const exitCode = parse(command, argv);
  if (exitCode !== null) return exitCode;
  const [location = '', key] = command.args;
  const { prefix, at, keyFile, json = false } = command.opts<Flags>();
  let archive: Archive | undefined;
  try {
    const filter = filterOf(key, prefix);
    const secret = keyFile === undefined ? null : await readFile(keyFile).catch(explainUnreadable);
    if (!(await isArchive(location).catch(explainUnreadable)))
      throw new RestoreMistake(notAnArchive(location));
    archive = await Archive.open(location, secret);
    return await (at === undefined ? printChanges(archive, filter, json) : printState(archive, filter, at));
  } catch (error) {
    // The reader may close the pipe early, as `head` does.
    if ((error as NodeJS.ErrnoException).code === 'EPIPE') return EXIT.ok;
    const code = restoreExitCode(error);
    if (code === null) throw error;
    remark((error as Error).message);
    return code;
  } finally {
    archive?.close();
  }
}

function filterOf(key: string | undefined, prefix: string | undefined): KeyFilter {
  if ((key === undefined) === (prefix === undefined))
    throw new RestoreMistake('expected either a KEY or --prefix');
  const bytes = Buffer.from(key ?? prefix ?? '');
  return (other) =>
    (key === undefined ? other.length >= bytes.length : other.length === bytes.length) &&
    bytes.every((byte, at) => byte === other[at]);
}

async function printChanges(archive: Archive, filter: KeyFilter, json: boolean): Promise<number> {
  const output = new Output();
  const outlines = (await outlinesOf(archive)).filter(({ line }) => archive.isChosen(line));
  let [line, count, isDamaged] = [0, 0, false];
  const onBreak = (why: string, isDamage: boolean): void => {
    remark(`${why}; changes may be missing here`);
    isDamaged ||= isDamage;
  };
  const finder = new ChangeFinder(filter, {
    onChange: (change) => {
      count++;
      output.add(json ? toJson(describe(change, line)) : lineOf(change));
    },
    onBreak,
    flush: () => output.flush(),
  });
  for (const outline of outlines) {
    line = outline.line.number;
    if ('damage' in outline) onBreak(outline.damage, true);
    else if (outline.bases.length === 0) onBreak(`${outline.line.location} has no base`, true);
    else {
      if (outlines.length > 1) remark(`${outline.line.location}, of the cluster ${outline.head.cluster}:`);
      await finder.follow(outline);
    }
  }
  if (count === 0 && !isDamaged) remark('the archive has no such key');
  return isDamaged ? EXIT.data : EXIT.ok;
}

function lineOf({ key, value, revision, from, to, by }: Change): string {
  let time = timeText(to);
  if (from === null) time = `before ${timeText(to + 1)}`;
  else if (from < to) time = `${timeText(from)} to ${time}`;
  const user = typeof by === 'string' ? CAUSES[by] : inLine(Buffer.from(by.user));
  const what = value === null ? ['delete', inLine(key)] : ['put', inLine(key), inLine(value)];
  return [time, revision ?? '?', user, ...what].join('\t');
}

function describe({ key, value, revision, from, to, by }: Change, line: number): object {
  return {
    line,
    time: timeText(to),
    ...(from === to ? {} : { earliest: from === null ? null : timeText(from) }),
    revision,
    user: typeof by === 'string' ? null : by.user,
    ...(by === 'expiry' ? { leaseExpired: true } : {}),
    type: value === null ? 'delete' : 'put',
    ...describeBytes('key', key),
    ...(value === null ? {} : describeBytes('value', value)),
  };
}

/** Prints the keys in the format of `seaworthy export`, in which every line but the last says that more follow. */
async function printState(archive: Archive, filter: KeyFilter, at: string): Promise<number> {
  const point = parsePoint('--at', at);
  if (typeof point === 'object' && 'mistake' in point) throw new RestoreMistake(point.mistake);
  const { replay, warnings, hasOtherLines } = await stateAt(archive, point);
  for (const warning of warnings) remark(warning);
  const { machine, outline } = replay;
  if (hasOtherLines)
    remark(`these keys are from ${outline.line.location}, of the cluster ${outline.head.cluster}`);
  const items = itemsIn(machine.store, filter);
  const output = new Output();
  if (items.length === 0) {
    remark('there was no such key at that point');
    // `import` refuses empty input, because that is also what a failed command prints.
    output.add('[]');
  }
  for (const [position, { key, value, lease }] of items.entries()) {
    const expiry = lease === 0 ? {} : { lease, ttlMs: timeLeft(machine, lease) };
    const more = position < items.length - 1 ? { more: true } : {};
    output.add(
      toJson({ ...describeBytes('key', key), ...describeBytes('value', value), ...expiry, ...more }),
    );
    if (output.isFull) await output.flush();
  }
  await output.flush();
  return EXIT.ok;
}

function timeLeft({ leasedKeys, logTime }: KvStateMachine, id: number): number {
  const lease = leasedKeys.get(id);
  if (lease === undefined) throw new Error(`a key has the lease ${id}, which does not exist`);
  const leftMs = lease.endsAt === null ? lease.ttlMs : lease.endsAt - logTime;
  return Math.min(Math.max(1, Math.ceil(leftMs)), Number.MAX_SAFE_INTEGER);
}

function remark(text: string): void {
  process.stderr.write(`seaworthy-server history: ${printable(text)}\n`);
}

/** Lines for standard output, which are written in large pieces and no faster than they are read. */
class Output {
  #text = '';

  constructor() {
    // The callback of `write` gets the error too.
    process.stdout.on('error', () => undefined);
  }

  get isFull(): boolean {
    return this.#text.length >= FLUSH_CHARACTERS;
  }

  add(line: string): void {
    this.#text += `${line}\n`;
    // One entry may change more keys than fit into a string. A failure shows again at the next flush.
    if (this.#text.length >= 2 * FLUSH_CHARACTERS) this.flush().catch(() => undefined);
  }

  flush(): Promise<void> {
    const text = this.#text;
    this.#text = '';
    return new Promise((resolve, reject) => {
      process.stdout.write(text, (error) => (error ? reject(error) : resolve()));
    });
  }
}
