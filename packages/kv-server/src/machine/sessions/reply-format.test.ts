import type { Answer, Reply } from '@seaworthy/client/wire';
import { Session } from '@seaworthy/replica/internal';
import { liveBytes } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { refusal } from '../replies.ts';
import { REPLY_FORMAT } from './reply-format.ts';

const answer = (parts: Partial<Answer>): Reply => ({
  ok: true,
  answer: { succeeded: false, revision: 1, current: null, session: 0, ...parts },
});
const view = (length: number, of: number): Uint8Array => new Uint8Array(of).fill(7).subarray(0, length);
const mismatch = (value: Uint8Array): Reply =>
  answer({ current: { value, version: 3, createRevision: 1, modRevision: 2 } });

it.each<[string, number, (sequence: number) => Reply]>([
  ['a tiny result', 10, () => answer({ result: new Uint8Array(10) })],
  ['a short result in a shared buffer', 100, () => answer({ result: view(100, 1_000) })],
  ['a long result in a shared buffer', 10_000, () => answer({ result: view(10_000, 65_536) })],
  ['a tiny current value', 1, () => mismatch(new Uint8Array(1))],
  ['a refusal', 26, (sequence) => refusal('lease_not_found', `lease ${1e5 + sequence} does not live`)],
])('a session keeps %s in about the memory that it counts for', async (_, bytes, replyTo) => {
  const session = new Session(REPLY_FORMAT, 1, 0);
  const before = await liveBytes();
  while (session.memoryBytes < 4_000_000) session.remember(session.size + 1, replyTo(session.size + 1));
  expect((await liveBytes()) - before).toBeLessThan(1.3 * session.memoryBytes);
  // Every release must count the same, because the count decides when a session ends.
  expect(session.answerBytes).toBe(session.size * bytes);
  expect(session.answerTo(1)).toEqual(replyTo(1));
});
