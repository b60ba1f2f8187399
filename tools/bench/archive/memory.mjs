// Measures whether the archiver's memory grows with the store of which it takes a base.
import { MIB, round } from '@seaworthy/test-support';

import { Loader } from '../load/loader.mjs';
import { atMost, NONE, targetLine } from '../targets.mjs';
import { peakResidentBytes } from '../usage.mjs';
import { startArchiver } from './archiver.mjs';
import { Contents } from './contents.mjs';

/** Large values fill the store quickly. The archiver sees only the bytes of a base, and not its keys. */
const VALUE_BYTES = 10_000;
const FILL = { valueBytes: VALUE_BYTES, fill: true, rounds: 1, warmupSeconds: 0, seconds: 0.01 };
/** Two equal runs differ a little, depending on when garbage is collected. */
const NO_GROWTH = atMost(1.1);

export async function measureMemory({ cluster, destinations, storeMegabytes }) {
  const loader = await Loader.start(cluster);
  const peaks = new Map(destinations.map((destination) => [destination, []]));
  for (const megabytes of storeMegabytes) {
    await loader.run({ ...FILL, keys: (megabytes * 1e6) / VALUE_BYTES });
    for (const [{ newArchive }, sizes] of peaks) sizes.push(await measurePeak(cluster, newArchive()));
  }
  return [...peaks].flatMap(([{ name }, sizes]) => [
    ...sizes.map(({ baseBytes, peakBytes }) =>
      targetLine(`${name}: MiB with a base of ${Math.round(baseBytes / 1e6)} MB`, NONE, {
        measured: Math.round(peakBytes / MIB),
      }),
    ),
    targetLine(`${name}: large ÷ small`, NO_GROWTH, {
      measured: round(sizes.at(-1).peakBytes / sizes[0].peakBytes),
    }),
  ]);
}

async function measurePeak(cluster, archive) {
  await using archiver = await startArchiver(cluster, archive);
  using contents = await Contents.open(archive);
  const { line, bases } = await contents.outline();
  const base = await contents.store.open(line.baseName(bases[0]));
  await base.close();
  return { baseBytes: base.size, peakBytes: peakResidentBytes(archiver.pid) };
}
