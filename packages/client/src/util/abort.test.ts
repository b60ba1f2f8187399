import { getEventListeners } from 'node:events';

import { expect, it } from 'vitest';

import { linkSignals } from './abort.ts';

it('linkSignals shares one listener among all links to a signal, and removes it with the last link', () => {
  const { signal } = new AbortController();
  const links = Array.from({ length: 50 }, () => linkSignals(signal));
  expect(getEventListeners(signal, 'abort')).toHaveLength(1);
  for (const { unlink } of links) unlink();
  expect(getEventListeners(signal, 'abort')).toHaveLength(0);
});

it('linkSignals propagates the first abort reason to the signals that are still linked', () => {
  const [first, second] = [new AbortController(), new AbortController()];
  const gone = linkSignals(first.signal);
  gone.unlink();
  const both = linkSignals(second.signal, undefined, first.signal);
  first.abort('first');
  second.abort('second');
  expect(gone.signal.aborted).toBe(false);
  expect(both.signal.reason).toBe('first');
  expect(linkSignals(second.signal).signal.reason).toBe('second');
});
