import { nodeId } from '@seaworthy/core';
import { configuration, encodeConfiguration } from '@seaworthy/core/internal';
import { describe, expect, it } from 'vitest';

import { entry, hardState, position, write } from '../testing/log-model.test.support.ts';
import { chunksOf, DIRECTORY, failureOf, load, openOn } from '../testing/opened.test.support.ts';
import { smallDirectory } from '../testing/harmed-directory.test.support.ts';
import { SimulatedFileSystem } from '../testing/simulated-file-system.ts';
import { describeInspection } from './describe-inspection.ts';
import { inspectStorage } from './inspect-storage.ts';

const SECOND = `${DIRECTORY}/wal/0000000000000002.wal`;

function imageOf(fileSystem: SimulatedFileSystem): string {
  return fileSystem
    .files()
    .map((path) => `${path} ${Buffer.from(fileSystem.contents(path)).toString('base64')}`)
    .join('\n');
}

describe('inspectStorage', () => {
  it('reports the contents of an intact directory, and changes nothing', async () => {
    const fileSystem = await smallDirectory('stopped');
    const before = imageOf(fileSystem);
    const inspection = await inspectStorage(DIRECTORY, fileSystem);
    expect(inspection).toMatchObject({
      path: DIRECTORY,
      identity: { clusterId: 'harbour', nodeId: 'n1' },
      watermark: { sequence: 3, hardState: { term: 2, votedFor: null } },
      log: {
        hardState: { term: 2, votedFor: null },
        base: { index: 3, term: 1 },
        last: { index: 29, term: 2 },
        entries: 26,
        tornBytes: 0,
        lost: null,
      },
      snapshots: [{ index: 3, term: 1, id: 's', chunks: 1, bytes: 700 }],
      otherFiles: [],
      problems: [],
    });
    expect(inspection.segments.map(({ sequence }) => sequence)).toEqual([1, 2, 3]);
    expect(inspection.segments[0]?.entries?.first).toEqual({ index: 1, term: 1 });
    expect(inspection.segments[2]?.entries?.last).toEqual({ index: 29, term: 2 });
    expect(imageOf(fileSystem)).toBe(before);
  });

  it('gives a report that a person can read', async () => {
    const text = describeInspection(await inspectStorage(DIRECTORY, await smallDirectory('stopped')));
    expect(text.split('\n').slice(0, 6)).toEqual([
      '/data/n1: node n1 of cluster harbour',
      'log:',
      '  term 2, no vote',
      '  26 entries, after 3 (term 1), through 29 (term 2)',
      'watermark:',
      expect.stringMatching(/^ {2}\d+ bytes of segment 3; term 2, no vote$/),
    ]);
    expect(text).toMatch(
      /\n {2}0000000000000001\.wal: \d+ of 4096 bytes, \d+ records, entries 1 \(term 1\) to \d+ \(term 1\)\n/,
    );
    expect(text).toContain('700 bytes in 1 chunks');
    expect(text.endsWith('problems:\n  none\n')).toBe(true);
  });

  it('reports all problems at once, together with what is still readable', async () => {
    const fileSystem = await smallDirectory('stopped');
    fileSystem.flipBit(SECOND, 700, 1);
    fileSystem.flipBit(fileSystem.files().find((path) => path.endsWith('.snap')) ?? '', 300, 1);
    fileSystem.put(`${DIRECTORY}/wal/notes.txt`, Uint8Array.of(1));
    const inspection = await inspectStorage(DIRECTORY, fileSystem);
    expect(inspection.log).toBe(null);
    expect(inspection.segments.length).toBe(3);
    expect(inspection.problems.map(({ code }) => code)).toEqual(['corrupt_log', 'corrupt_snapshot']);
    expect(inspection.otherFiles).toEqual([`${DIRECTORY}/wal/notes.txt`]);
    expect(describeInspection(inspection)).toContain('cannot be verified');
  });

  it('reports the last intact entry of a damaged log, which is where a repair continues', async () => {
    const fileSystem = await smallDirectory('stopped');
    fileSystem.flipBit(SECOND, 1900, 1);
    const { remains, log } = await inspectStorage(DIRECTORY, fileSystem);
    expect(log).toBe(null);
    const repaired = await load(fileSystem, { repair: true });
    expect(repaired.log.entries.at(-1)).toMatchObject(remains ?? {});
    expect(remains?.index).toBeGreaterThan(15);
  });

  it('reports a missing snapshot, a torn tail, and entries that were lost to damage', async () => {
    const dangling = await smallDirectory('stopped');
    await dangling.remove(dangling.files().find((path) => path.endsWith('.snap')) ?? '');
    expect(await inspectStorage(DIRECTORY, dangling)).toMatchObject({
      remains: null,
      problems: [{ code: 'corrupt_log' }],
    });

    const torn = new SimulatedFileSystem();
    const { logStore } = await load(torn);
    await logStore.append(write(entry(1, 1, new Uint8Array(100).fill(1))));
    torn.crash();
    torn.flipBit(`${DIRECTORY}/wal/0000000000000001.wal`, 700, 0);
    expect((await inspectStorage(DIRECTORY, torn)).log?.tornBytes).toBeGreaterThan(100);

    const repaired = await smallDirectory('stopped');
    repaired.flipBit(SECOND, 700, 1);
    await (await load(repaired, { repair: true })).close();
    const inspection = await inspectStorage(DIRECTORY, repaired);
    expect(inspection.log).toMatchObject({ lost: { term: 2 }, hardState: { term: 3, votedFor: null } });
    expect(inspection.otherFiles.length).toBe(1);
    expect(describeInspection(inspection)).toContain('continues after byte');
  });

  it('reports the members of the newest configuration in effect', async () => {
    const fileSystem = new SimulatedFileSystem();
    const members = async (): Promise<readonly string[] | undefined> =>
      (await inspectStorage(DIRECTORY, fileSystem)).configuration?.voters;
    const of = (...voters: readonly string[]): Uint8Array =>
      encodeConfiguration(configuration(voters.map(nodeId)));
    const { logStore, snapshotStore, close } = await load(fileSystem);
    await logStore.append(write(entry(1, 1)));
    expect(await members()).toBe(undefined);
    const meta = { ...position(1, 1), id: 's', configuration: configuration([nodeId('n1')]) };
    await snapshotStore.write(meta, chunksOf(Uint8Array.of(1)));
    expect(await members()).toEqual(['n1']);
    await logStore.append(write({ ...entry(2, 1, of('n1', 'n2')), kind: 'configuration' }));
    await logStore.append(write({ ...entry(3, 1, of('n3')), kind: 'configuration' }));
    expect(await members()).toEqual(['n3']);
    // Another leader overwrites the last configuration entry.
    await logStore.append({ hardState: hardState(2), entries: [entry(3, 2)] });
    expect(await members()).toEqual(['n1', 'n2']);
    await logStore.compact(position(1, 1));
    await close();
    expect(describeInspection(await inspectStorage(DIRECTORY, fileSystem))).toContain(
      '\nmembers:\n  voters: n1, n2\n',
    );
  });

  it('shows the note on one line that is safe to print, and reports a damaged note', async () => {
    const fileSystem = await smallDirectory('stopped');
    expect((await inspectStorage(DIRECTORY, fileSystem)).note).toBe(null);
    const noted = async (note: string | Uint8Array): Promise<string> => {
      const storage = await openOn(fileSystem);
      await storage.note.write(Buffer.from(note));
      await storage.close();
      return describeInspection(await inspectStorage(DIRECTORY, fileSystem));
    };
    expect(await noted('{"a":\n["é\u009b\u202e\u{e0001}"]}')).toContain(
      '\nnote:\n  22 bytes: {"a":["é\\u009b\\u202e\\udb40\\udc01"]}\n',
    );
    expect(await noted(Uint8Array.of(27, 99, 255))).toContain('\nnote:\n  3 bytes: 1b63ff\n');
    fileSystem.flipBit(`${DIRECTORY}/note`, 25, 0);
    const inspection = await inspectStorage(DIRECTORY, fileSystem);
    expect(inspection).toMatchObject({ note: null, problems: [{ code: 'corrupt_note' }] });
  });

  it('reports a directory without an identity, and a path that is not a directory', async () => {
    const fileSystem = new SimulatedFileSystem();
    expect((await failureOf(inspectStorage(DIRECTORY, fileSystem))).code).toBe('not_a_directory');
    await fileSystem.makeDirectory('/data');
    const { problems, identity } = await inspectStorage('/data', fileSystem);
    expect(identity).toBe(null);
    expect(problems.map(({ code }) => code)).toContain('corrupt_identity');
  });
});
