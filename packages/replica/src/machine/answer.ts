import { messageOf, ReplicaError } from '../errors.ts';
import type { AnswerFormat } from '../sessions/session.ts';
import { MAX_RESULT_BYTES } from './limits.ts';
import { whyNotJson } from './strict-json.ts';

/** The encoded result of a command, as its session remembers it. */
export interface Answer {
  readonly type: 'json' | 'bytes' | 'undefined' | 'invalid';
  /**
   * Depending on `type`: the result as JSON, the result in Base64, an empty string, or the reason why the result is
   * invalid.
   */
  readonly text: string;
  /**
   * The checksum of the command, which distinguishes a retry from a different command with the same sequence number.
   */
  readonly command: number;
}

export const ANSWER_FORMAT: AnswerFormat<Answer, Answer> = {
  pack: (answer) => answer,
  unpack: (answer) => answer,
  bytesIn: ({ text }) => text.length,
};

/** Encodes a result immediately, because a later command could change the objects that the result refers to. */
export function answerOf(result: unknown, command: number): Answer {
  if (result === undefined) return { type: 'undefined', text: '', command };
  try {
    const isBytes = result instanceof Uint8Array;
    const why = isBytes ? null : whyNotJson(result, 'result');
    if (why !== null) return { type: 'invalid', text: why, command };
    const text = isBytes ? Buffer.from(result).toString('base64') : JSON.stringify(result);
    const length = isBytes ? result.length : Buffer.byteLength(text);
    if (length <= MAX_RESULT_BYTES) return { type: isBytes ? 'bytes' : 'json', text, command };
    const tooLong = `it has ${length} bytes, and the limit is ${MAX_RESULT_BYTES}; get large values with read()`;
    return { type: 'invalid', text: tooLong, command };
  } catch (error) {
    return { type: 'invalid', text: messageOf(error), command };
  }
}

/** Decodes a fresh copy of the result. Throws `invalid_result` if the result could not be stored. */
export function resultOf({ type, text }: Answer): unknown {
  switch (type) {
    case 'json':
      return JSON.parse(text);
    case 'bytes':
      return Buffer.from(text, 'base64');
    case 'undefined':
      return undefined;
    case 'invalid':
      throw new ReplicaError('invalid_result', `the command ran, but its result cannot be stored: ${text}`);
  }
}
