// What the `action` of a built-in fault may hold in a stored or edited plan. The faults rely on these values: with a
// `draw` that is no number, a fault would pick no node, long after the run has begun.
//
// A field that is not listed passes, because another release may have written it.
import { z } from 'zod';

import { trafficOptionsSchema } from './network/choose-links.ts';

const draw = z.number().min(0).lt(1);
const probability = z.number().min(0).max(1);
const milliseconds = z.number().nonnegative();
const flag = z.boolean().optional();
const order = z.array(z.string());

export const targetSchema: z.ZodObject = z.object({
  prefer: z.enum(['leader', 'follower', 'anybody']),
  draw,
  node: z.string().optional(),
});

const aimed = z.object({ target: targetSchema });
const { on, port } = trafficOptionsSchema.shape;
const onLinks = aimed.extend({ on, port, peerDraw: draw.optional() });

const shape = z.object({
  delayMs: milliseconds.optional(),
  jitterMs: milliseconds.optional(),
  loss: probability.optional(),
  duplication: probability.optional(),
  bitsPerSecond: z.number().positive().optional(),
});

const setting = z.object({
  offsetMs: z.number(),
  rate: z.number().nonnegative(),
  clocks: z.enum(['wall', 'wall-and-monotonic']),
});

const damage = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('flip'), at: probability, bit: z.int().min(0).max(7) }),
  z.object({ kind: z.literal('truncate'), at: probability }),
]);

const cycle = z.object({ frozenMs: milliseconds, thawedMs: milliseconds });

const sequence = aimed.extend({
  rounds: z.array(z.object({ draw, delayMs: milliseconds })).min(1),
  isRepeat: flag,
  repetitions: z.int().positive().optional(),
  without: z.array(z.string()).optional(),
});

const SCHEMAS: readonly (readonly [kinds: RegExp, schema: z.ZodObject])[] = [
  [/^(kill|power-loss)-all$/, z.object({})],
  [/^(kill|vanish)$/, aimed.extend({ isIdle: flag })],
  [/^(pause|graceful-stop|power-loss|disk-full|new-address|client-partition|partition-one)$/, aimed],
  [/^member-(remove|replace|empty)$/, aimed],
  [/^member-add$/, z.object({ draw, stays: flag, maxNodes: z.int().positive().optional() })],
  [/^((kill|pause|power-loss)-(minority|majority)|partition-bridge)$/, aimed.extend({ order })],
  [/^rolling-restart$/, z.object({ order, isPaced: flag })],
  [/^partition-leader$/, aimed.partial()],
  [/^partition-(halves|majorities-ring)$/, aimed.partial().extend({ order, hitsLeader: flag })],
  [/^partition-one-way$/, aimed.extend({ way: z.enum(['deaf', 'mute']) })],
  [/^partition-flapping$/, aimed.extend({ cutMs: milliseconds, healedMs: milliseconds })],
  [/^(partition-links|dns-failure)$/, onLinks],
  [/^connection-reset$/, onLinks.extend({ everyMs: milliseconds.optional() })],
  [/^(latency|jitter|loss|narrow|duplicate)$/, onLinks.extend({ shape })],
  [/^client-latency$/, aimed.extend({ delayMs: milliseconds })],
  [/^clock-(jump|drift)$/, aimed.extend({ setting })],
  [/^clock-shift$/, aimed.extend({ seconds: z.number() })],
  [/^cpu-starve$/, aimed.extend({ fraction: z.number().positive() })],
  [/^disk-(slow|freeze)$/, aimed.extend({ cycle: cycle.optional() })],
  [/^(bit-flip|truncate)$/, aimed.extend({ file: draw, damage })],
  [/^sequence-/, sequence],
];

/** The schema for the action of the built-in fault with this name. */
export function actionSchemaOf(kind: string): z.ZodObject | undefined {
  return SCHEMAS.find(([kinds]) => kinds.test(kind))?.[1];
}
