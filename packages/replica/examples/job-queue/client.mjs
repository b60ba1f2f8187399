import { setTimeout } from 'node:timers/promises';

/** @import { Request, Response } from './service.mjs' */
/** @typedef {(request: Request) => Promise<Response>} Send */

/** A client of the queue. It tries one process after another, and each write takes effect at most once. */
export class QueueClient {
  #processes;
  #attempts;
  #sleep;
  #current = 0;
  #session = null;
  #sequence = 0;

  /**
   * @param {Send[]} processes a function that sends requests, such as {@link overHttp}, for each process of the queue.
   * @param {{ attempts?: number, sleep?: (ms: number) => Promise<void> }} [options]
   */
  constructor(processes, { attempts = 30, sleep = setTimeout } = {}) {
    this.#processes = processes;
    this.#attempts = attempts;
    this.#sleep = sleep;
  }

  /** @param {string} payload */
  async enqueue(payload) {
    return (await this.#write('POST /enqueue', { payload })).id;
  }

  /**
   * Claims the next job, and hides it from other workers for `visibilityMs`. Returns null if no job is available.
   * @param {number} visibilityMs
   */
  async claim(visibilityMs) {
    return (await this.#write('POST /claim', { visibilityMs })).job;
  }

  /**
   * Completes a job. Returns false if another worker has claimed the job in the meantime.
   * @param {{ id: string, attempt: number }} job
   */
  async complete({ id, attempt }) {
    return (await this.#write('POST /complete', { id, attempt })).completed;
  }

  inspect() {
    return this.#send({ route: 'GET /jobs' });
  }

  /**
   * @param {string} route
   * @param {object} body
   */
  async #write(route, body) {
    this.#session ??= (await this.#send({ route: 'POST /sessions' })).session;
    // All attempts carry the same key, so that the cluster recognises a retry.
    return this.#send({ route, body, key: `${this.#session}.${++this.#sequence}` });
  }

  /** @param {Request} request */
  async #send(request) {
    for (let attempt = 1; ; attempt++) {
      const tried = this.#current;
      const { status, body } = await this.#processes[tried](request);
      if (status === 200) return body;
      // The session has expired. An earlier attempt may have taken effect, so this write is not retried. The next write
      // opens a new session.
      if (status === 410) this.#session = null;
      if (status !== 503 || attempt >= this.#attempts) throw new Error(`${request.route}: ${body.error}`);
      this.#current = (tried + 1) % this.#processes.length;
      await this.#sleep(100);
    }
  }
}

/**
 * Sends requests to the process at `url`. If the process does not answer, the result has the status 503.
 * @param {string} url
 * @returns {Send}
 */
export function overHttp(url) {
  return async ({ route, key, body }) => {
    const [method, path] = route.split(' ');
    const headers = { 'content-type': 'application/json', ...(key && { 'idempotency-key': key }) };
    const init = { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(3000) };
    try {
      const response = await fetch(url + path, init);
      return { status: response.status, body: await response.json() };
    } catch (error) {
      return { status: 503, body: { error: `${url}: ${error}` } };
    }
  };
}
