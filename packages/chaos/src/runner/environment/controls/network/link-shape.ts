import { z } from 'zod';

import type { LinkShape } from './traffic.ts';

const MAX_DELAY_MS = 60_000;

export const delaySchema = z.number().min(0).max(MAX_DELAY_MS);
export const rateSchema = z.number().min(8000).max(10e9);
export const linkShapeSchema = z.strictObject({
  delayMs: delaySchema.optional(),
  jitterMs: delaySchema.optional(),
  loss: z.number().min(0).max(1).optional(),
  bitsPerSecond: rateSchema.optional(),
});

/** The combined effect of all shapes on one link. A `bitsPerSecond` of 0 means no limit. */
export type CombinedShape = Required<Omit<LinkShape, 'duplication'>>;

/**
 * The shape of the traffic with some addresses. In a list, the entries with a port come before the entry for all other
 * ports.
 */
export interface ShapedAddresses {
  readonly addresses: readonly string[];
  readonly port?: number | undefined;
  readonly shape: CombinedShape;
}

export function combineShapes(shapes: readonly LinkShape[]): CombinedShape {
  const rates = shapes.flatMap(({ bitsPerSecond }) => bitsPerSecond ?? []);
  return {
    delayMs: shapes.reduce((sum, { delayMs = 0 }) => sum + delayMs, 0),
    jitterMs: shapes.reduce((sum, { jitterMs = 0 }) => sum + jitterMs, 0),
    loss: 1 - shapes.reduce((passes, { loss = 0 }) => passes * (1 - loss), 1),
    bitsPerSecond: rates.length === 0 ? 0 : Math.round(Math.min(...rates)),
  };
}

/** Whether packets must be held back, which a packet filter alone cannot do. */
export function needsQueue({ delayMs = 0, jitterMs = 0, bitsPerSecond = 0 }: LinkShape): boolean {
  return delayMs + jitterMs + bitsPerSecond > 0;
}
