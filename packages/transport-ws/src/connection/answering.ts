import type { NodeId } from '@seaworthy/core';

import { badFrame } from '../codec/bytes.ts';
import { openFrame } from '../codec/frame.ts';
import { buildJsonFrame, buildValueFrame, readJsonValue } from '../codec/json.ts';
import { refuseFrame } from './connection.ts';
import type { Identity, Introduction } from './handshake.ts';
import type { Pipe } from './pipe.ts';
import { isRetryable, reasonOf } from '../errors.ts';
import type { PeerHooks } from '../hooks.ts';
import type { TransportLimits } from '../limits.ts';

const MAX_REASON_CHARACTERS = 1_000;

/** Restricts `answer` to the questions that `asker` may ask. */
export function answerFor(
  asker: Introduction,
  me: Identity,
  answer: PeerHooks['answer'],
): PeerHooks['answer'] {
  if (asker.lacksSecret !== true) return answer;
  return async (question, from) => {
    if (me.optionalSecret?.mayAsk(question) === true) return await answer(question, from);
    throw new Error(`this request needs the secret of the cluster, which ${from} does not have`);
  };
}

/** Answers the one question that arrives on `pipe`. Resolves when the answer was sent, if it ever is. */
export function answerOn(
  pipe: Pipe,
  from: NodeId,
  answer: PeerHooks['answer'],
  limits: TransportLimits,
): Promise<void> {
  return new Promise((resolve) => {
    pipe.onFrame = (frame) => {
      const { kind, body } = openFrame(frame);
      if (kind !== 'question') throw badFrame(`expected a question, got ${kind}`);
      const question = readJsonValue('question', body, limits.maxQuestionBytes);
      pipe.onFrame = refuseFrame;
      void answerFrame(question, from, answer, limits).then((reply) => {
        pipe.send(reply);
        resolve();
      });
    };
  });
}

/** Handles the body of a notice, which is a question whose answer or refusal is not sent back. */
export function takeNotice(
  body: Uint8Array,
  from: NodeId,
  answer: PeerHooks['answer'] | null,
  limits: TransportLimits,
): void {
  const question = readJsonValue('notice', body, limits.maxQuestionBytes);
  if (answer !== null) void answerFrame(question, from, answer, limits);
}

async function answerFrame(
  question: unknown,
  from: NodeId,
  answer: PeerHooks['answer'],
  { maxQuestionBytes }: TransportLimits,
): Promise<Uint8Array> {
  try {
    const frame = buildValueFrame('answer', (await answer(question, from)) ?? null);
    if (frame.byteLength <= maxQuestionBytes) return frame;
    return refusal(`the answer takes ${frame.byteLength} bytes, but the limit is ${maxQuestionBytes}`, false);
  } catch (error) {
    return refusal(reasonOf(error), isRetryable(error));
  }
}

function refusal(reason: string, retryable: boolean): Uint8Array {
  return buildJsonFrame('refused', { reason: reason.slice(0, MAX_REASON_CHARACTERS), retryable });
}
