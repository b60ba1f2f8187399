import { logIndex, term, type AppendRequest, type Entry } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { encodeMessages } from '../codec/frame.ts';
import { SharedFrames } from './shared-frames.ts';

const entry: Entry = { index: logIndex(1), term: term(1), kind: 'command', data: new Uint8Array(5_000) };

function append(change: Partial<AppendRequest> = {}): AppendRequest {
  const previous = { index: logIndex(0), term: term(0) };
  const commit = logIndex(0);
  return { type: 'append-request', term: term(1), previous, entries: [entry], commit, round: 1, ...change };
}

it('a message for several peers is encoded once, and is cached only for the current turn', () => {
  const clock = new VirtualClock();
  const frames = new SharedFrames(clock);
  const first = frames.encode([append()]);
  expect(frames.encode([append()])).toBe(first);
  clock.runDeferred();
  expect(frames.encode([append()])).not.toBe(first);
});

it('messages that differ in any field are encoded separately', () => {
  const frames = new SharedFrames(new VirtualClock());
  const messages = [
    append(),
    append({ term: term(2) }),
    append({ previous: { index: logIndex(0), term: term(1) } }),
    append({ commit: logIndex(1) }),
    append({ round: 2 }),
    append({ entries: [] }),
    append({ entries: [{ ...entry, data: new Uint8Array(4_999) }] }),
  ];
  for (const message of [...messages, ...messages.toReversed()])
    expect(frames.encode([message])).toEqual(encodeMessages([message]));
  expect(frames.encode([append(), append()])).toEqual(encodeMessages([append(), append()]));
});
