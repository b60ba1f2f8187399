import { SeaworthyError } from '@seaworthy/client';

import { passwordOf } from './accounts.ts';
import type { Headers, Host } from './host.ts';
import type { Access } from './native-client.ts';

/** In the gateway's JSON, 64-bit numbers are strings, and fields that have their default value are omitted. */
export interface EtcdKeyValue {
  readonly key: string;
  readonly value?: string;
  readonly create_revision?: string;
  readonly mod_revision: string;
}

/** The fields of etcd's answers that the simulated clients read. */
export interface EtcdAnswer {
  readonly header: { readonly revision?: string };
  readonly kvs?: readonly EtcdKeyValue[];
  readonly ID?: string;
  readonly TTL?: string;
  readonly events?: readonly { readonly type?: 'PUT' | 'DELETE'; readonly kv: EtcdKeyValue }[];
  readonly token?: string;
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly compact_revision?: string;
  readonly cancel_reason?: string;
}

/**
 * gRPC's `UNKNOWN`, `DEADLINE_EXCEEDED`, `INTERNAL` and `UNAVAILABLE`, which leave the outcome uncertain. Every other
 * status means that the request had no effect.
 */
const UNCERTAIN: ReadonlySet<number | undefined> = new Set([2, 4, 13, 14, undefined]);
const RECONNECT_MS = 200;
const INVALID_TOKEN = 'invalid auth token';
/**
 * The equivalent of `WithRequireLeader` in the Go client. Without this header, a watch on a partitioned member stays
 * silent, as it does in etcd itself.
 */
const REQUIRE_LEADER = { 'grpc-metadata-hasleader': 'true' } as const;

export function toBase64(text: string): string {
  return Buffer.from(text).toString('base64');
}

export function fromBase64(base64 = ''): string {
  return Buffer.from(base64, 'base64').toString();
}

/** The keys that begin with `prefix`, which ends with a slash. */
export function rangeOf(prefix: string): { readonly key: string; readonly range_end: string } {
  return { key: toBase64(prefix), range_end: toBase64(`${prefix.slice(0, -1)}0`) };
}

/** A client of etcd's JSON gateway that moves to the next endpoint after a failure. */
export class EtcdGateway {
  readonly #host: Host;
  readonly #access: Access;
  /** Null before the first login, and after a server has refused the token. */
  #token: string | null = null;
  #nextEndpoint: number;

  constructor(host: Host, access: Access) {
    this.#host = host;
    this.#access = access;
    this.#nextEndpoint = host.random.below(access.endpoints.length);
  }

  /** Makes one attempt. For a streaming method, resolves with the first response. */
  async call(path: string, body: object): Promise<EtcdAnswer> {
    return await this.#post(path, body, await this.#logIn());
  }

  /** Like {@link call}, but all calls use the current auth token, as the messages of one gRPC stream do. */
  async underOneLogin(): Promise<EtcdGateway['call']> {
    const headers = await this.#logIn();
    return (path, body) => this.#post(path, body, headers);
  }

  /** Resolves with the headers of a call. Like the Go client, it keeps a token until a server refuses it. */
  async #logIn(): Promise<Headers> {
    const { user } = this.#access;
    if (user === null) return REQUIRE_LEADER;
    const credentials = { name: user, password: passwordOf(user) };
    this.#token ??= (await this.#post('auth/authenticate', credentials, REQUIRE_LEADER)).token ?? '';
    return { ...REQUIRE_LEADER, authorization: this.#token };
  }

  async #post(path: string, body: object, headers: Headers): Promise<EtcdAnswer> {
    const request = { method: 'POST', url: this.#urlOf(path), body } as const;
    const answer = await this.#host
      .within(2 * this.#access.attemptTimeoutMs, (signal) => this.#host.requestJson(request, headers, signal))
      .catch(() => null);
    const fields = (answer?.body ?? {}) as Partial<EtcdAnswer> & { result?: EtcdAnswer; code?: number };
    if (fields.result !== undefined) return fields.result;
    if (fields.header !== undefined) return fields as EtcdAnswer;
    const isLoggedOut = JSON.stringify(fields).includes(INVALID_TOKEN);
    if (isLoggedOut) this.#token = null;
    this.#nextEndpoint++;
    throw new SeaworthyError(
      isLoggedOut ? 'unauthenticated' : 'unavailable',
      `${path} failed: ${JSON.stringify(fields)}`,
      {
        outcome: UNCERTAIN.has(fields.code) ? 'unknown' : 'none',
      },
    );
  }

  /**
   * Watches until `signal` is aborted. Like the Go client, it resumes after the last event if a stream breaks, and
   * fails if the server cancels the watch.
   */
  async watch(
    keys: object,
    startRevision: number,
    signal: AbortSignal,
    onEvent: (event: NonNullable<EtcdAnswer['events']>[number]) => void,
  ): Promise<void> {
    let next = startRevision;
    while (!signal.aborted) {
      for await (const answer of this.#stream(
        { create_request: { ...keys, start_revision: next } },
        signal,
      )) {
        // A watch needs a valid login to begin, but not to continue.
        if (answer.created === true && answer.cancel_reason?.includes(INVALID_TOKEN) === true) {
          this.#token = null;
          break;
        }
        if (answer.canceled === true) throw cancellationOf(answer);
        for (const event of answer.events ?? []) {
          next = Number(event.kv.mod_revision) + 1;
          onEvent(event);
        }
      }
      this.#nextEndpoint++;
      await this.#host.wait(RECONNECT_MS);
    }
  }

  async *#stream(body: object, signal: AbortSignal): AsyncGenerator<EtcdAnswer, void, undefined> {
    let rest = '';
    try {
      const request = { method: 'POST', url: this.#urlOf('watch'), body } as const;
      const headers = await this.#logIn();
      // Behind a balancer, only a new connection leads to another node.
      const response = await this.#host.send(request, { ...headers, connection: 'close' }, signal);
      for await (const chunk of response.setEncoding('utf8')) {
        const lines = `${rest}${chunk as string}`.split('\n');
        rest = lines.pop() ?? '';
        for (const line of lines) {
          const { result } = JSON.parse(line) as { result?: EtcdAnswer };
          if (result !== undefined) yield result;
        }
      }
    } catch (error) {
      // An error with a `code` comes from a refused, reset or aborted connection, or from a failed login. Such an error
      // only ends the stream.
      if (!(error instanceof Error && 'code' in error)) throw error;
    }
  }

  #urlOf(path: string): string {
    const { endpoints } = this.#access;
    return `${endpoints[this.#nextEndpoint % endpoints.length]}/v3/${path}`;
  }
}

function cancellationOf({
  compact_revision: compacted,
  cancel_reason: reason = '',
}: EtcdAnswer): SeaworthyError {
  if (compacted !== undefined) return new SeaworthyError('compacted', `compacted at ${compacted}`);
  return new SeaworthyError(reason.includes('permission denied') ? 'permission_denied' : 'protocol', reason);
}
