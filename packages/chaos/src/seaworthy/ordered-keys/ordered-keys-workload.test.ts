import { afterEach, expect, it, vi } from 'vitest';

import type { CompletedOperation } from '../../runner/history/completed-operation.ts';
import type { Operation } from '../../runner/history/operation.ts';
import type { KeysInvocation } from '../../runner/history/recorder.ts';
import { CompletionValidator } from '../../runner/run/load/completion-validator.ts';
import { RunningWorkload } from '../../runner/workloads/running-workload.ts';
import { KeysWorkload } from './keys-workload.ts';
import { orderedKeysWorkload } from './ordered-keys-workload.ts';

const LOCK: KeysInvocation = {
  f: 'lock',
  key: 'l',
  value: null,
  request: { do: 'lock', name: 'l', ttlMs: 1 },
};

const mistake = (message: RegExp): unknown =>
  expect.objectContaining({ code: 'bad_client', message: expect.stringMatching(message) as string });

afterEach(() => vi.restoreAllMocks());

it('the workload rejects an answer that does not fit its request', () => {
  const keys = new CompletionValidator(orderedKeysWorkload(['watch']));
  const answer = { did: 'lock', key: 'l/1', token: 4 };
  expect(keys.validate(LOCK, { type: 'ok', answer })).toEqual({ type: 'ok', answer, revision: 4 });
  const asText = { type: 'ok', answer: { ...answer, token: '4' } };
  expect(() => keys.validate(LOCK, asText)).toThrow(mistake(/answer\.token of lock l/));
  expect(() => keys.validate(LOCK, { type: 'ok' })).toThrow(mistake(/answer of lock l/));
});

it('the workload passes each request and its outcome to the generators', () => {
  const observe = vi.spyOn(KeysWorkload.prototype, 'observe');
  const workload = orderedKeysWorkload(['watch']);
  const running = new RunningWorkload(workload, { seed: 1, processes: [3] }, (error) =>
    expect.fail(error.message),
  );
  running.start();
  const operation = running.next(3) as Operation;
  const completion = new CompletionValidator(workload).validate(operation, { type: 'fail', since: 7 });
  expect(completion).toEqual({ type: 'fail', since: 7 });
  running.observe({ process: 3, ...completion } as CompletedOperation);
  expect(observe).toHaveBeenCalledWith(3, operation, expect.objectContaining({ type: 'fail', since: 7 }));
});
