// The transport's method `ask` sends one request outside Raft. The handshake is the same as for the other channels,
// with these differences: the greeting of the dialler has no `to`, because it only knows an address; `channel` is
// `question`; and there are no facts. The dialler does not have to be a peer, and may be the acceptor itself.
//
// 1. dialler → `question`, within the handshake timeout.
// 2. acceptor → `answer` or `refused`; then it closes.
//
// Each JSON value is at most `maxQuestionBytes` long.
import { badFrame } from '../codec/bytes.ts';
import { buildValueFrame, readJsonBody, readJsonValue, stringField } from '../codec/json.ts';
import { openFrame } from '../codec/frame.ts';
import type { Pipe } from '../connection/pipe.ts';
import { reasonOf, TransportError } from '../errors.ts';
import type { TransportLimits } from '../limits.ts';

/**
 * Encodes a question. Fails with `invalid_argument` if it is not a JSON value, and with `too_large` if it exceeds the
 * limit.
 */
export function questionFrame(
  question: unknown,
  { maxQuestionBytes }: TransportLimits,
  kind: 'question' | 'notice' = 'question',
): Uint8Array {
  let frame: Uint8Array;
  try {
    frame = buildValueFrame(kind, question);
  } catch (cause) {
    throw new TransportError('invalid_argument', `a question must be JSON: ${reasonOf(cause)}`, { cause });
  }
  if (frame.byteLength <= maxQuestionBytes) return frame;
  throw new TransportError(
    'too_large',
    `a question of ${frame.byteLength} bytes exceeds the limit of ${maxQuestionBytes} bytes`,
  );
}

/** Sends a question on a dedicated pipe. Resolves with the answer, or rejects with the reason why no answer came. */
export function askOn(
  pipe: Pipe,
  whom: string,
  question: Uint8Array,
  { maxQuestionBytes }: TransportLimits,
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    void pipe.ended.then(reject);
    pipe.onFrame = (frame) => {
      const { kind, body } = openFrame(frame);
      switch (kind) {
        case 'answer':
          resolve(readJsonValue('answer', body, maxQuestionBytes));
          break;
        case 'refused': {
          const fields = readJsonBody('refusal', body, maxQuestionBytes);
          const why = stringField('refusal', fields, 'reason');
          reject(new TransportError('refused', why, { retryable: fields['retryable'] === true }));
          break;
        }
        default:
          throw badFrame(`expected an answer from ${whom}, got ${kind}`);
      }
      pipe.fail(new TransportError('closed', 'the question is answered'));
    };
    pipe.send(question);
  });
}
