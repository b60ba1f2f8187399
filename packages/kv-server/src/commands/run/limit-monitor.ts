import type { Headroom } from '../../admission/headroom.ts';
import { memoryWarnings, type ConfigurationResult } from '../../config/configuration.ts';

/**
 * V8 sizes its heap only once, to this share of the memory that is available at the start. It ends a process that
 * outgrows the heap.
 */
const HEAP_SHARE = 1 / 2;
/**
 * Leases live in V8's heap. Even a quota that is filled with leases still fits into that heap if the memory limit has
 * grown by up to this factor.
 */
const MAX_GROWTH = 1.5;

interface LimitMonitorOptions extends Pick<
  ConfigurationResult & { readonly ok: true },
  'configuration' | 'effective'
> {
  readonly headroom: Headroom;
  readonly heapLimitBytes: number;
  readonly logger: Record<'info' | 'warn', (fields: object, message: string) => void>;
}

/**
 * Applies a memory limit that was changed while the process runs, for example by `docker update`, unless
 * `--memory-bytes` is set.
 */
export class LimitMonitor {
  readonly #options: LimitMonitorOptions;
  readonly #maxBytes: number;
  #lastBytes: number;

  constructor(options: LimitMonitorOptions) {
    const { headroom, heapLimitBytes } = options;
    this.#options = options;
    this.#lastBytes = headroom.limitBytes;
    this.#maxBytes = Math.floor(MAX_GROWTH * Math.max(headroom.limitBytes, heapLimitBytes / HEAP_SHARE));
  }

  see(limitBytes: number): void {
    const { configuration, effective, headroom, logger } = this.#options;
    if (limitBytes === this.#lastBytes || effective['memory-bytes']?.from !== 'default') return;
    logger.info({ from: this.#lastBytes, to: limitBytes }, 'the memory limit has changed');
    this.#lastBytes = limitBytes;
    const memoryBytes = Math.min(limitBytes, this.#maxBytes);
    headroom.limitBytes = memoryBytes;
    if (memoryBytes < limitBytes)
      logger.warn(
        { memoryBytes },
        'this node uses only part of its memory until it restarts, because the JavaScript heap cannot grow',
      );
    for (const warning of memoryWarnings({ ...configuration, memoryBytes }))
      logger.warn({ memoryBytes }, warning);
  }
}
