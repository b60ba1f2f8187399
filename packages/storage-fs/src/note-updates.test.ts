import { expect, it } from 'vitest';

import { replaceFile } from './file-system/whole-files.ts';
import { NoteFile, readNote } from './note.ts';
import { SimulatedFileSystem } from './testing/simulated-file-system.ts';

const [NOTE, UPDATES] = ['/note', '/note.updates'];
const SLOTS = [0, 16_384];

async function setUp(written: string, ...updates: string[]) {
  const operations: string[] = [];
  const disk = new SimulatedFileSystem({ before: async (operation) => void operations.push(operation) });
  const note = new NoteFile(disk, NOTE);
  await note.write(Buffer.from(written));
  for (const update of updates) await note.update(Buffer.from(update));
  operations.length = 0;
  return { disk, note, operations };
}

async function textOn(disk: SimulatedFileSystem): Promise<string> {
  return Buffer.from((await readNote(disk, NOTE)) ?? []).toString();
}

it('the note makes an update durable with one in-place write', async () => {
  const { disk, note, operations } = await setUp('a', 'b');
  await note.update(Buffer.from('c'));
  expect(operations).toEqual(['write', 'datasync']);
  disk.crash();
  expect(await textOn(disk)).toBe('c');
});

it('the note has either its old or its new contents after a power failure at any point', async () => {
  const steps = ['update b', 'update c', 'write a', 'update d', 'write e', 'write a', 'update f', 'close f'];
  for (let calls = 1, done = 0; done < steps.length; calls++) {
    for (const end of ['crash', 'restart'] as const) {
      const { disk, note } = await setUp('a');
      disk.cutPowerAfter(calls);
      let allowed = ['a'];
      done = 0;
      for (const step of steps) {
        const [call, text] = step.split(' ') as ['write' | 'update' | 'close', string];
        allowed.push(text);
        if (
          await note[call](Buffer.from(text)).then(
            () => false,
            () => true,
          )
        )
          break;
        allowed = [text];
        if (call !== 'close' || !disk.files().includes(UPDATES)) done++;
      }
      disk[end]();
      expect(allowed).toContain(await textOn(disk));
      await new NoteFile(disk, NOTE).write(Buffer.from('a'));
      expect(await textOn(disk)).toBe('a');
    }
  }
});

it('the note loses at most one update if a slot is damaged, and never loses a full write', async () => {
  const { disk, note } = await setUp('a', 'b', 'c', 'd');
  const afterDamage = (at: number): Promise<string> => {
    const copy = disk.copy();
    copy.flipBit(UPDATES, at + 28, 0);
    return textOn(copy);
  };
  expect(await Promise.all(SLOTS.map(afterDamage))).toEqual(['d', 'c']);
  await note.write(Buffer.from('e'));
  await note.update(Buffer.from('f'));
  expect(await Promise.all(SLOTS.map(afterDamage))).toEqual(['e', 'f']);
});

it('a scrub reports two damaged slots, and the next write repairs them', async () => {
  const { disk, note } = await setUp('a', 'b');
  for (const at of SLOTS) disk.flipBit(UPDATES, at + 16, 0);
  await expect(note.read()).rejects.toMatchObject({ code: 'corrupt_note' });
  expect((await note.scrub().next()).value).toMatchObject({ code: 'corrupt_note', path: UPDATES });
  await note.write(Buffer.from('c'));
  expect(await textOn(disk)).toBe('c');
});

it('the note treats an empty updates file like a missing file', async () => {
  const { disk } = await setUp('a', 'b');
  await replaceFile(disk, UPDATES, Buffer.alloc(0));
  const note = new NoteFile(disk, NOTE);
  expect(await textOn(disk)).toBe('a');
  for (const text of ['c', 'd']) await note.update(Buffer.from(text));
  disk.crash();
  expect(await textOn(disk)).toBe('d');
});

it('closing the note leaves only the note file, which holds the last update', async () => {
  const { disk, note } = await setUp('a', 'b', 'c');
  await note.close();
  expect([disk.files(), await textOn(disk)]).toEqual([[NOTE], 'c']);
});

it('closing the note removes the temporary files of an earlier crash, even if nothing was written', async () => {
  const { disk } = await setUp('a');
  for (const path of [NOTE, UPDATES]) await replaceFile(disk, `${path}.tmp`, Buffer.from('torn'));
  await new NoteFile(disk, NOTE).close();
  expect(disk.files()).toEqual([NOTE]);
});

it('the note keeps its updates if a sync fails during closing', async () => {
  const { disk, note } = await setUp('a', 'b');
  disk.fail({ operation: 'datasync', code: 'EIO' });
  await note.close();
  expect(disk.files()).toEqual([NOTE, UPDATES]);
  expect(await textOn(disk)).toBe('b');
});

it('the updates of a note are ignored once an earlier release has replaced the note file', async () => {
  const { disk } = await setUp('a', 'b');
  disk.put(NOTE, (await setUp('other')).disk.contents(NOTE));
  expect(await textOn(disk)).toBe('other');
});

it('an update that does not fit into a slot replaces the whole note', async () => {
  const large = 'x'.repeat(20_000);
  expect(await textOn((await setUp('a', 'b', large)).disk)).toBe(large);
});
