import { describe, expect, it } from 'vitest';

import type { Storage } from './storage.ts';
import { describeLog, entry, write } from './testing/log-model.test.support.ts';
import { DIRECTORY, failureOf, load, openOn } from './testing/opened.test.support.ts';
import { SimulatedFileSystem } from './testing/simulated-file-system.ts';

const NOTE = `${DIRECTORY}/note`;

function bytes(text: string): Uint8Array {
  return Buffer.from(text);
}

async function textOf({ note }: Storage): Promise<string | null> {
  const found = await note.read();
  return found === null ? null : Buffer.from(found).toString();
}

async function withNote(text: string): Promise<SimulatedFileSystem> {
  const fileSystem = new SimulatedFileSystem();
  const storage = await openOn(fileSystem);
  await storage.note.write(bytes(text));
  await storage.close();
  return fileSystem;
}

describe('the note', () => {
  it('is null at first, and then holds the last write, even after a power failure', async () => {
    const fileSystem = new SimulatedFileSystem();
    const storage = await openOn(fileSystem);
    expect(await storage.note.read()).toBe(null);
    await storage.note.write(bytes('one'));
    await storage.note.write(bytes('two'));
    expect(await textOf(storage)).toBe('two');
    fileSystem.crash();
    expect(await textOf(await openOn(fileSystem))).toBe('two');
  });

  it('is stored as exactly the documented bytes', async () => {
    const text = Buffer.from((await withNote('{"any":"bytes"}')).contents(NOTE)).toString();
    expect(text).toBe('seaworthy note format 1\n{"any":"bytes"}\ncrc32 3809a9c9\n');
  });

  it('can be empty, and can hold any bytes up to 64 KiB, but no more', async () => {
    const storage = await openOn(new SimulatedFileSystem());
    for (const length of [0, 1, 256, 65_536]) {
      const content = Uint8Array.from({ length }, (_, at) => at % 256);
      await storage.note.write(content);
      expect(await storage.note.read()).toEqual(content);
    }
    expect(await failureOf(storage.note.write(new Uint8Array(65_537)))).toMatchObject({
      code: 'invalid_argument',
      path: NOTE,
    });
    expect((await storage.note.read())?.byteLength).toBe(65_536);
  });

  it('is written in call order, with the contents that each buffer had at the time of its call', async () => {
    const fileSystem = new SimulatedFileSystem();
    const storage = await openOn(fileSystem);
    const content = bytes('0');
    const reads: Promise<string | null>[] = [];
    for (let at = 1; at <= 9; at++) {
      content[0] = 48 + at;
      void storage.note.write(content);
      reads.push(textOf(storage));
    }
    await storage.close();
    expect((await Promise.all(reads)).join('')).toBe('123456789');
    expect(await textOf(await openOn(fileSystem))).toBe('9');
  });

  it('is either the old or the new version after a power failure at any point', async () => {
    let steps = 0;
    for (let finished = false; !finished; steps++) {
      for (const survives of [true, false]) {
        const fileSystem = await withNote('old');
        const storage = await openOn(fileSystem);
        fileSystem.cutPowerAfter(steps + 1);
        finished = await storage.note.write(bytes('new')).then(
          () => true,
          () => false,
        );
        // If only the process has died, the next process can read data that may not be durable yet.
        if (survives) fileSystem.restart();
        else fileSystem.crash();
        const found = await textOf(await openOn(fileSystem));
        expect(finished ? ['new'] : ['old', 'new']).toContain(found);
        fileSystem.crash();
        const again = await openOn(fileSystem);
        expect(await textOf(again)).toBe(found);
        await again.note.write(bytes('newer'));
        expect(await textOf(again)).toBe('newer');
      }
    }
    expect(steps).toBeGreaterThan(6);
  });

  it('never reads as missing when damaged: every flipped bit and every truncation is detected', async () => {
    const sound = await withNote('{"a":1}');
    const stored = sound.contents(NOTE);
    const codeOf = async (fileSystem: SimulatedFileSystem): Promise<string> => {
      const storage = await openOn(fileSystem);
      return (await failureOf(storage.note.read())).code;
    };
    for (let at = 0; at < stored.byteLength; at++) {
      for (let bit = 0; bit < 8; bit++) {
        const harmed = sound.copy();
        harmed.flipBit(NOTE, at, bit);
        expect(['corrupt_note', 'unknown_format']).toContain(await codeOf(harmed));
      }
      const cut = sound.copy();
      cut.put(NOTE, stored.slice(0, at));
      expect(await codeOf(cut)).toBe('corrupt_note');
    }
  });

  it('can be rewritten when it is damaged, and a scrub detects the damage', async () => {
    const fileSystem = await withNote('{}');
    fileSystem.flipBit(NOTE, 26, 0);
    const storage = await load(fileSystem);
    const found: string[] = [];
    for await (const { code } of storage.scrub()) found.push(code);
    expect(found).toEqual(['corrupt_note']);
    await storage.note.write(bytes('anew'));
    expect(await textOf(storage)).toBe('anew');
  });

  it('is refused with unknown_format if it has a later format, whatever else it contains', async () => {
    const fileSystem = await withNote('{}');
    fileSystem.put(NOTE, bytes('seaworthy note format 2\nwhatever that means'));
    const failure = await failureOf((await openOn(fileSystem)).note.read());
    expect(failure).toMatchObject({ code: 'unknown_format', path: NOTE });
    expect(failure.message).toContain('format 2; this version knows formats up to 1');
  });

  it('can be written again after the disk was full, but fails permanently after a failed sync', async () => {
    const fileSystem = await withNote('old');
    const storage = await openOn(fileSystem);
    fileSystem.fullAfter(0);
    expect(await failureOf(storage.note.write(bytes('new')))).toMatchObject({
      code: 'disk_full',
      retryable: true,
    });
    expect(await textOf(storage)).toBe('old');
    fileSystem.fullAfter(Infinity);
    await storage.note.write(bytes('new'));
    fileSystem.fail({ operation: 'syncDirectory', code: 'EIO' });
    const failure = await failureOf(storage.note.write(bytes('newer')));
    expect(failure).toMatchObject({ code: 'sync_failed', retryable: false });
    expect(await failureOf(storage.note.read())).toBe(failure);
  });

  it('is closed together with the storage, after the pending calls have finished', async () => {
    const fileSystem = new SimulatedFileSystem();
    const storage = await openOn(fileSystem);
    const last = storage.note.write(bytes('last'));
    await storage.close();
    await last;
    expect((await failureOf(storage.note.write(bytes('late')))).code).toBe('closed');
    expect((await failureOf(storage.note.read())).code).toBe('closed');
    expect(await textOf(await openOn(fileSystem))).toBe('last');
  });

  it('counts as existing data if the identity file is lost', async () => {
    const fileSystem = await withNote('kept');
    const storage = await load(fileSystem);
    await storage.logStore.append(write(entry(1, 1)));
    await storage.note.write(bytes('more'));
    await storage.close();
    expect(describeLog((await load(fileSystem.copy())).log)).toContain('1:1:command');
    const unused = await withNote('kept');
    await unused.remove(`${DIRECTORY}/identity`);
    expect((await failureOf(openOn(unused))).code).toBe('corrupt_identity');
  });
});
