import { request, type Agent, type IncomingMessage } from 'node:http';

import { isSeaworthyError, type JsonAnswer, type JsonRequest, type SeaworthyError } from '@seaworthy/client';
import type { Clock } from '@seaworthy/core';
import type { SeededRandom } from '@seaworthy/core/testing';

import type { RunContext } from './run-context.ts';

export type Headers = Readonly<Record<string, string>>;

export interface HostPorts {
  readonly clock: Clock;
  /** The time since the run began. */
  readonly nowMs: () => number;
  readonly random: SeededRandom;
  readonly agent: Agent;
}

/** The computer on which clients and the operator run. It never fails, and its clock is right. */
export class Host {
  readonly clock: Clock;
  readonly random: SeededRandom;
  readonly #run: RunContext;
  readonly #nowMs: () => number;
  readonly #agent: Agent;
  readonly #closers: (() => void)[] = [];

  constructor(run: RunContext, { clock, nowMs, random, agent }: HostPorts) {
    this.#run = run;
    this.clock = clock;
    this.#nowMs = nowMs;
    this.random = random;
    this.#agent = agent;
  }

  get nowMs(): number {
    return this.#nowMs();
  }

  wait(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.schedule(ms, resolve));
  }

  /**
   * Runs a task concurrently with the others. Tasks handle all errors that the API documents, so any error that a task
   * throws is a violation.
   */
  spawn(name: string, task: () => Promise<void>): void {
    this.clock.schedule(0, () => {
      task().catch((error: unknown) => this.#run.violate('crash', `${name} failed: ${String(error)}`));
    });
  }

  /** Sends a request, and resolves when the response headers have arrived. */
  send({ method, url, body }: JsonRequest, headers: Headers, signal: AbortSignal): Promise<IncomingMessage> {
    const json = body === undefined ? {} : { 'content-type': 'application/json' };
    const options = { method, signal, agent: this.#agent, headers: { ...headers, ...json } };
    return new Promise((resolve, reject) => {
      request(url, options, resolve)
        .on('error', reject)
        .end(body === undefined ? undefined : JSON.stringify(body));
    });
  }

  async requestJson(jsonRequest: JsonRequest, headers: Headers, signal: AbortSignal): Promise<JsonAnswer> {
    const response = await this.send(jsonRequest, headers, signal);
    let text = '';
    for await (const chunk of response.setEncoding('utf8')) text += chunk as string;
    return { status: response.statusCode ?? 0, body: JSON.parse(text) as unknown };
  }

  /** Gives `call` a signal that is aborted after `ms`. */
  async within<Result>(ms: number, call: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const late = new AbortController();
    const cancel = this.clock.schedule(ms, () => late.abort());
    try {
      return await call(late.signal);
    } finally {
      cancel();
    }
  }

  /**
   * Registers a cleanup function. Without a cleanup, Node would retain the abort signals of open calls, which keep the
   * whole run in memory.
   */
  onClose(close: () => void): void {
    this.#closers.push(close);
  }

  close(): void {
    for (const close of this.#closers) close();
    this.#agent.destroy();
  }
}

/** Resolves with the call's result or its `SeaworthyError`. Any other error is thrown. */
export async function attempt<Result>(call: Promise<Result>): Promise<Result | SeaworthyError> {
  try {
    return await call;
  } catch (error) {
    if (isSeaworthyError(error)) return error;
    throw error;
  }
}
