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
   * @param {Send[]} processes one for each process, such as {@link overHttp}.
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
   * The next job, which other workers do not get for `visibilityMs`; null if there is none.
   * @param {number} visibilityMs
   */
  async claim(visibilityMs) {
    return (await this.#write('POST /claim', { visibilityMs })).job;
  }

  /**
   * False if another worker has claimed the job since.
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
    // All attempts carry the same key, by which the cluster recognises a repetition.
    return this.#send({ route, body, key: `${this.#session}.${++this.#sequence}` });
  }

  /** @param {Request} request */
  async #send(request) {
    for (let attempt = 1; ; attempt++) {
      const tried = this.#current;
      const { status, body } = await this.#processes[tried](request);
      if (status === 200) return body;
      // The session has expired. An earlier attempt may have taken effect, so only the next write opens a new one.
      if (status === 410) this.#session = null;
      if (status !== 503 || attempt >= this.#attempts) throw new Error(`${request.route}: ${body.error}`);
      this.#current = (tried + 1) % this.#processes.length;
      await this.#sleep(100);
    }
  }
}

/**
 * Sends requests to the process at `url`. No answer counts as 503.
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
