import { readFileSync } from 'node:fs';

import { END_OF_ANSWER, LineSession } from '../../process/line-session.ts';
import type { NodeHost } from '../../shell.ts';
import type { ShapedAddresses } from './link-shape.ts';
import { QUEUE_NUMBER } from './packet-filter.ts';

const PROGRAM = new URL(
  '../../../../../src/runner/environment/controls/network/delay-line.pl',
  import.meta.url,
);

/** The packets from one address, since the delay line started. */
export interface DelayCount {
  readonly source: string;
  readonly port: number | undefined;
  readonly delayed: number;
  readonly delayedMs: number;
  readonly throttled: number;
  readonly overflowed: number;
}

/** Holds back what one node receives; see `delay-line.pl`. */
export class DelayLine {
  readonly #session: LineSession;

  constructor({ id, network }: NodeHost) {
    const argv = ['perl', '-e', readFileSync(PROGRAM, 'utf8'), String(QUEUE_NUMBER), END_OF_ANSWER];
    this.#session = new LineSession(`the delay line of ${id}`, network, argv);
  }

  get ended(): boolean {
    return this.#session.ended;
  }

  /** Sets the shape for the packets from each peer. Packets from all other addresses pass at once. */
  async set(peers: readonly ShapedAddresses[]): Promise<void> {
    const words = peers.flatMap(({ addresses, port = '', shape }) =>
      addresses.flatMap((address) => [
        `${address}:${port}`,
        shape.delayMs,
        shape.jitterMs,
        shape.bitsPerSecond,
      ]),
    );
    await this.#session.request(['set', ...words].join(' '));
  }

  async count(): Promise<DelayCount[]> {
    const lines = (await this.#session.request('count')).split('\n').filter((line) => line !== '');
    return lines.map((line) => {
      const [source = '', port, ...numbers] = line.split(/[: ]/);
      const [delayed = 0, seconds = 0, throttled = 0, overflowed = 0] = numbers.map(Number);
      return {
        source,
        port: port ? Number(port) : undefined,
        delayed,
        delayedMs: seconds * 1000,
        throttled,
        overflowed,
      };
    });
  }

  /** Releases the packets that it holds. */
  async close(): Promise<void> {
    await this.#session.close();
  }
}
