import { Archive } from '@seaworthy/client/backup';

import { describePoint } from '../archive/point.ts';
import { stateAt } from '../archive/state-at.ts';
import { sourceOf } from './load-backup.ts';
import type { Source, SourceOptions } from './source.ts';

/** Replays an archive of `seaworthy backup --continuous`. */
export async function loadArchive(options: SourceOptions): Promise<Source> {
  const { file, key, point = 'end' } = options;
  const archive = await Archive.open(file, key);
  const { replay, warnings, highest } = await stateAt(archive, point).finally(() => archive.close());
  const { machine, outline, segment, base } = replay;
  const { cluster } = outline.head;
  // The archive knows of revisions that the old clusters issued after this point, whatever the clock says.
  const skip = options.skip + Math.max(0, highest + 1 - machine.revision);
  return {
    ...sourceOf(machine, { ...options, skip }),
    summary: `${machine.keys} keys at revision ${machine.revision} of the cluster ${cluster}`,
    details: [`This is the state at ${describePoint(point)}, from ${outline.line.location}.`],
    warnings: warnings.map((damage) => `${damage}; an older base was used instead`),
    writtenAt: 1_000 * (segment?.until ?? base.second),
  };
}
