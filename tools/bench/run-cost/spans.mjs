import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Divides the time from `from` to `to` among the phases and the kinds of faults of a stored run. A fault's span lasts
 * until the next fault starts, and so includes the recovery.
 */
export function spansOf(folder, from, to) {
  const file = join(folder, 'history.jsonl');
  const events = readFileSync(file, 'utf8')
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  // The modification time of the file is the wall-clock time of its last event.
  const origin = statSync(file).mtimeMs - events.at(-1).time / 1e6;
  const starts = [{ name: 'build and image', from }];
  for (const { process, f, time, value } of events) {
    const name = f === 'start' ? value.kind : value?.kind === 'phase' ? value.phase : undefined;
    if (process === 'nemesis' && name !== undefined)
      starts.push({
        name: { main: 'before the first fault', end: 'check and report' }[name] ?? name,
        from: origin + time / 1e6,
      });
  }
  return starts.map((start, at) => ({ ...start, to: starts[at + 1]?.from ?? to }));
}
