import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { appendStamps } from '../environment/logs/stamps.ts';

/**
 * Writes a node's log from pieces that arrived at the given times, and returns the log's path. A piece without a time
 * gets no timestamp.
 */
export function writeLog(
  run: string,
  node: string,
  pieces: readonly (readonly [time: number | null, text: string | Buffer])[],
): string {
  const file = join(run, 'logs', `${node}.log`);
  mkdirSync(join(run, 'logs'), { recursive: true });
  writeFileSync(file, Buffer.concat(pieces.map(([, text]) => Buffer.from(text))));
  let size = 0;
  const stamps = pieces.flatMap(([time, text]) => {
    size += Buffer.byteLength(text);
    return time === null ? [] : [{ time, size }];
  });
  appendStamps(file, stamps);
  return file;
}
