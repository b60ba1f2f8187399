import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { backupEnd, BackupError, backupFrame, backupStart, verifyBackup } from '@seaworthy/client/backup';
import { encodeCommand, stampTime } from '@seaworthy/client/wire';
import { shareOf } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { NEWEST_LEVEL } from '../../machine/entries/level.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { SnapshotError } from '../../machine/snapshot/snapshot-records.ts';
import { bytes, editedSnapshot, put, Replica, type EditableRecord } from '../../testing/replica.ts';

type Edit = (records: EditableRecord[]) => void;

/** Builds a state that has a record of every type that exists at the given feature level. */
function stateAt(level: number): KvStateMachine {
  const replica = new Replica(level);
  const open = encodeCommand({ op: 'open-session' });
  stampTime(open, replica.now);
  replica.apply(open);
  const mark = { session: replica.machine.lastIndex, floor: 1 };
  for (const sequence of [1, 2])
    replica.apply(
      encodeCommand({ op: 'put', key: bytes(`k${sequence}`), value: bytes('v') }, { ...mark, sequence }),
    );
  replica.do({ do: 'grant', lease: 1, ttlMs: 9 }, { do: 'compact', revision: 2 }, put('k1', '', 1));
  replica.do({ do: 'delete', range: { key: bytes('k1'), end: null }, previous: false });
  return replica.machine;
}

/**
 * Yields edits that omit each record, duplicate each record, and replace each number in a record and each field of the
 * header.
 */
function* editsOf(records: readonly EditableRecord[]): Generator<[string, Edit]> {
  const [{ body: json }] = records as [EditableRecord];
  const header = JSON.parse(json.toString()) as object;
  for (const name of Object.keys(header))
    for (const value of [undefined, -1, 99]) {
      const body = Buffer.from(JSON.stringify({ ...header, [name]: value }));
      yield [`${name} = ${value}`, (all) => all.splice(0, 1, { type: 1, body })];
    }
  for (const [at, record] of records.entries()) {
    yield [`without record ${at}`, (all) => all.splice(at, 1)];
    yield [`record ${at} twice`, (all) => all.splice(at, 0, record)];
    for (let offset = 0; at > 0 && offset + 8 <= record.body.length; offset += 8)
      for (const value of [NaN, 0, 0.5, 99])
        yield [
          `record ${at}, byte ${offset} = ${value}`,
          (all) => all[at]?.body.writeDoubleLE(value, offset),
        ];
  }
}

it.each([1, 4, NEWEST_LEVEL])(
  '`backup verify` accepts exactly the states that can be restored (feature level %i)',
  async (level) => {
    const directory = await mkdtemp(join(tmpdir(), 'seaworthy-verify-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const [file, machine] = [join(directory, 'backup'), stateAt(level)];
    const { revision, keys } = machine;
    const start = backupStart({ cluster: 'c', createdAt: 0, release: '', revision, keys });
    const judge = async (edit: Edit): Promise<{ isVerified: boolean; isRestored: boolean }> => {
      const state = (await editedSnapshot(machine, edit).next()).value as Uint8Array;
      const frames = [state.subarray(0, 3), state.subarray(3, -30), state.subarray(-30)].map(backupFrame);
      await writeFile(
        file,
        Buffer.concat([start, ...frames, backupEnd(createHash('sha256').update(state).digest())]),
      );
      const copy = new KvStateMachine();
      const isRead = await succeeds(copy.restore(editedSnapshot(machine, edit)), SnapshotError);
      return {
        isVerified: await succeeds(verifyBackup(file, null), BackupError),
        isRestored: isRead && copy.revision === revision,
      };
    };
    let records: readonly EditableRecord[] = [];
    expect(await judge((all) => (records = all))).toEqual({ isVerified: true, isRestored: true });
    for (const [name, edit] of shareOf([...editsOf(records)])) {
      const { isVerified, isRestored } = await judge(edit);
      expect.soft(isVerified, name).toBe(isRestored);
    }
  },
);

async function succeeds(work: Promise<unknown>, refusal: new (message: string) => Error): Promise<boolean> {
  try {
    await work;
    return true;
  } catch (error) {
    if (error instanceof refusal) return false;
    throw error;
  }
}
