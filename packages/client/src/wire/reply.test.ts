import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ERROR_CODES, WireError } from './errors.ts';
import { decodeReply, encodeAnswer, encodeRefusal, isRefusalRetryable, type Answer } from './reply.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const whole = fc.maxSafeNat();
const answers: fc.Arbitrary<Answer> = fc.record({
  succeeded: fc.boolean(),
  revision: whole,
  session: whole,
  current: fc.option(
    fc.record({
      value: fc.uint8Array({ maxLength: 40 }),
      createRevision: whole,
      modRevision: whole,
      version: fc.nat(0xffff_ffff),
    }),
  ),
});

describe('an answer', () => {
  it('is refused if it is truncated', () => {
    const whole = encodeAnswer({ succeeded: true, revision: 5, current: null, session: 0 });
    expect(() => decodeReply(whole.subarray(0, -1))).toThrow(/an answer has at least/);
  });

  it('matches its golden encoding', () => {
    const current = { value: new Uint8Array([0x76]), createRevision: 2, modRevision: 3, version: 4 };
    expect(hex(encodeAnswer({ succeeded: true, revision: 5, current, session: 6 }))).toBe(
      '00030000' +
        '04000000' +
        '0000000000001440' +
        '0000000000000040' +
        '0000000000000840' +
        '0000000000001840' +
        '76',
    );
  });

  it('survives a round trip', async () => {
    await fc.assert(
      fc.property(answers, (answer) => {
        expect(decodeReply(encodeAnswer(answer))).toEqual({ ok: true, answer });
      }),
    );
  });

  it('with a revision that is not a whole number is refused', () => {
    const encoded = encodeAnswer({ succeeded: true, revision: 5.5, current: null, session: 0 });
    expect(() => decodeReply(encoded)).toThrow('whole');
  });

  it('is refused if it has unknown flags, or a value that its flags do not announce', () => {
    const encoded = encodeAnswer({ succeeded: true, revision: 5, current: null, session: 0 });
    expect(() => decodeReply(encoded.with(1, 8))).toThrow('flags');
    expect(() => decodeReply(new Uint8Array([...encoded, 1]))).toThrow('ends with its header');
  });
});

describe('a refusal', () => {
  it('survives a round trip', async () => {
    const text = fc.option(fc.string({ unit: 'binary' }));
    await fc.assert(
      fc.property(
        fc.constantFrom(...ERROR_CODES),
        fc.string(),
        text,
        text,
        (code, message, leader, leaderUrl) => {
          const refusal = { code, message, leader, leaderUrl };
          expect(decodeReply(encodeRefusal(refusal))).toEqual({ ok: false, refusal });
        },
      ),
    );
  });

  it('with an unknown code from a later release is decoded as an internal error', () => {
    const json = Buffer.from(JSON.stringify({ code: 'too_warm', message: 'too warm' }));
    const reply = decodeReply(new Uint8Array([1, 0, 0, 0, ...json]));
    expect(reply).toEqual({
      ok: false,
      refusal: { code: 'internal', message: 'too warm', leader: null, leaderUrl: null },
    });
  });

  it('has its exact code if the server sends one, as servers of 0.6.0 do', () => {
    const json = Buffer.from(JSON.stringify({ code: 'invalid_request', exactCode: 'refused' }));
    expect(decodeReply(new Uint8Array([1, 0, 0, 0, ...json]))).toMatchObject({
      refusal: { code: 'refused' },
    });
  });

  it('is retryable only for the codes that make another attempt safe', () => {
    const safe = ERROR_CODES.filter((code) =>
      isRefusalRetryable({ code, message: '', leader: null, leaderUrl: null }),
    );
    expect(safe).toEqual(['not_leader', 'busy', 'shutting_down', 'upgrade_incomplete']);
  });
});

describe('a reply of any bytes', () => {
  it('is either decoded or refused, and causes no other error', async () => {
    const headed = fc.tuple(fc.constantFrom(0, 1), fc.uint8Array({ maxLength: 60 }));
    const garbage = fc.oneof(
      fc.uint8Array({ maxLength: 60 }),
      headed.map(([status, rest]) => new Uint8Array([status, ...rest])),
    );
    await fc.assert(
      fc.property(garbage, (bytes) => {
        try {
          decodeReply(bytes);
        } catch (error) {
          expect(error).toBeInstanceOf(WireError);
        }
      }),
      { numRuns: 2000 },
    );
  });
});
