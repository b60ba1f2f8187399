import { logIndex, term, type Entry, type LogPosition } from '@seaworthy/core';
import { expect, it } from 'vitest';

import type { LogRecord } from './record.ts';
import { Replay } from './replay.ts';

const at = (index: number, ofTerm: number): LogPosition => ({ index: logIndex(index), term: term(ofTerm) });

it('a replay forgets a configuration entry when a snapshot resets the log', () => {
  const replay = new Replay({ base: at(4, 1), last: at(4, 1), lost: null }, 0);
  for (const index of [5, 6]) {
    const entry: Entry = { ...at(index, 1), kind: 'configuration', data: new Uint8Array(0) };
    expect(replay.take({ type: 'entry', ...entry, entry: () => entry } as unknown as LogRecord)).toBeNull();
  }
  expect(replay.configuration?.index).toBe(6);
  replay.take({ type: 'reset', position: at(5, 2) });
  expect(replay.configuration).toBeNull();
});
