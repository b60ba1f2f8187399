import { readFileSync } from 'node:fs';

import { END_OF_ANSWER, LineSession } from '../../process/line-session.ts';
import type { NodeHost } from '../../shell.ts';

const PROGRAM = new URL(
  '../../../../../src/runner/environment/controls/network/name-filter.pl',
  import.meta.url,
);
const QUEUE_NUMBER = 17_498;

/** The rule that passes DNS responses to the name filter. While the filter is not running, they pass unchanged. */
export const FILTER_ANSWERS: string = `-p udp --sport 53 -j NFQUEUE --queue-num ${QUEUE_NUMBER} --queue-bypass`;

/** Hides names from one node; see `name-filter.pl`. */
export class NameFilter {
  readonly #session: LineSession;

  constructor({ id, network }: NodeHost) {
    const argv = ['perl', '-e', readFileSync(PROGRAM, 'utf8'), String(QUEUE_NUMBER), END_OF_ANSWER];
    this.#session = new LineSession(`the name filter of ${id}`, network, argv);
  }

  /** Hides exactly these names. */
  async set(names: readonly string[]): Promise<void> {
    await this.#session.request(['set', ...names].join(' '));
  }

  /** The number of failed lookups since the last call of `set` or `count`, by lower-case name. */
  async count(): Promise<Map<string, number>> {
    const lines = [...(await this.#session.request('count')).matchAll(/^(\S+) (\d+)$/gm)];
    return new Map(lines.map(([, name = '', lookups]) => [name, Number(lookups)]));
  }

  async close(): Promise<void> {
    await this.#session.close();
  }
}
