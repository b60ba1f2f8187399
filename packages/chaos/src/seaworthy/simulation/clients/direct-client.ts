import { encodeCommand, type Answer, type Reply, type Request } from '@seaworthy/client/wire';

import type {
  KeysCompletion,
  StoreCompletion,
  StoreOperation,
  TestClient,
} from '../../../runner/clients/client.ts';
import type { KeysRequest } from '../../../runner/history/keys.ts';
import { WireCalls } from '../../system/wire-calls.ts';

/**
 * Delivers one encoded command to a node and returns its reply; `null` means that the command did not arrive.
 */
export type SendCommand = (command: Uint8Array, settle: (reply: Reply | null) => void) => void;

/** Calls `run` after `delayMs` of virtual time, unless the returned function is called first. */
export type Schedule = (delayMs: number, run: () => void) => () => void;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * A client that sends every request to the same node, whether or not it leads. It uses no session, so that the history
 * contains each of that node's responses and errors.
 */
export class DirectClient implements TestClient {
  readonly #send: SendCommand;
  readonly #schedule: Schedule;
  readonly #timeoutMs: number;
  readonly #calls: WireCalls;

  constructor(send: SendCommand, later: Schedule, timeoutMs: number) {
    this.#send = send;
    this.#schedule = later;
    this.#timeoutMs = timeoutMs;
    this.#calls = new WireCalls(
      (request) =>
        new Promise((resolve) => {
          const cancel = later(timeoutMs, () => resolve(undefined));
          send(encodeCommand(request), (reply) => {
            cancel();
            resolve(reply);
          });
        }),
    );
  }

  open(): Promise<void> {
    return Promise.resolve();
  }

  setup(): Promise<void> {
    return Promise.resolve();
  }

  invoke(operation: StoreOperation): Promise<StoreCompletion> {
    return new Promise((resolve) => {
      const unknown = operation.f === 'get' ? 'fail' : 'info';
      const cancel = this.#schedule(this.#timeoutMs, () =>
        resolve({ type: unknown, error: 'no answer came' }),
      );
      this.#send(encodeCommand(requestOf(operation)), (reply) => {
        cancel();
        resolve(reply === null ? { type: 'fail', error: 'unreachable' } : completionOf(operation, reply));
      });
    });
  }

  call(request: KeysRequest): Promise<KeysCompletion> {
    return this.#calls.call(request);
  }

  teardown(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}

function requestOf(operation: StoreOperation): Request {
  const key = encoder.encode(operation.key);
  switch (operation.f) {
    case 'get':
      return { op: 'get', key, serializable: false };
    case 'put':
    case 'append':
      return { op: operation.f, key, value: encoder.encode(operation.value) };
    case 'delete':
      return { op: 'delete', key };
    case 'cas': {
      const expected = operation.expected === null ? null : encoder.encode(operation.expected);
      return { op: 'cas', key, expected, value: encoder.encode(operation.value) };
    }
  }
}

function completionOf(operation: StoreOperation, reply: Reply): StoreCompletion {
  if (reply.ok) return { type: 'ok', revision: reply.answer.revision, ...valueOf(operation, reply.answer) };
  const { code } = reply.refusal;
  const unsure = code === 'outcome_unknown' || code === 'internal';
  return { type: unsure && operation.f !== 'get' ? 'info' : 'fail', error: code };
}

function valueOf({ f }: StoreOperation, { succeeded, current }: Answer): Partial<StoreCompletion> {
  const text = current === null ? null : decoder.decode(current.value);
  switch (f) {
    case 'get':
      return { value: text };
    case 'delete':
      return { value: succeeded };
    case 'cas':
      return succeeded ? { value: true } : { value: false, current: text };
    case 'put':
    case 'append':
      return {};
  }
}
