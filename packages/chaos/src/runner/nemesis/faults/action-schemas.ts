// The schemas for the `action` of each built-in fault in a stored or edited plan. The faults rely on these values. For
// example, with a `draw` that is not a number, a fault would fail to pick a node, long after the run has begun.
//
// A field that is not listed is accepted, because another release may have written it. A field that a fault does not
// need is optional, because people leave it out when they edit a plan.
import { z } from 'zod';

import { trafficOptionsSchema } from './network/choose-links.ts';
import { CRASH_POINTS, KINDS, SHAPES } from './random/draw-round.ts';
import { ROUND_STEPS } from './random/random-round.ts';

const draw = z.number().min(0).lt(1);
const probability = z.number().min(0).max(1);
const milliseconds = z.number().nonnegative();
const flag = z.boolean().optional();
const order = z.array(z.string());

export const preferSchema: z.ZodType<string> = z.enum(['leader', 'follower', 'anybody']);

const targetFields = z.object({
  prefer: preferSchema.optional(),
  draw: draw.optional(),
  node: z.string().optional(),
});

export const targetSchema: z.ZodObject = targetFields.refine(
  (target) => target.draw !== undefined || target.node !== undefined,
  { path: ['draw'], error: 'expected a number, because the target names no node' },
);

const aimed = z.object({ target: targetSchema });
const { on, port } = trafficOptionsSchema.shape;

/** The schema for a fault on links. It needs no target node if it acts on all links, or on a list of links. */
function onLinks(fields: z.ZodRawShape = {}): z.ZodObject {
  return z
    .object({ ...fields, target: targetSchema.optional(), on, port, peerDraw: draw.optional() })
    .refine((action) => action.target !== undefined || action.on === 'all' || Array.isArray(action.on), {
      path: ['target'],
      error: "expected a target, unless `on` is 'all' or a list of links",
    });
}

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
  clocks: z.enum(['wall', 'wall-and-monotonic']).optional(),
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

const strike = aimed.extend({
  afterMs: milliseconds,
  lengthMs: z.number().positive(),
  share: z.enum(['majority', 'all']).optional(),
  losesPower: flag,
  crashPoint: z.enum(CRASH_POINTS).optional(),
  shape: z.enum(SHAPES).optional(),
  byMs: z.number().optional(),
});

const round = aimed.extend({
  reach: z.enum(['node', 'minority', 'majority']),
  strikes: z
    .partialRecord(z.enum(KINDS), z.array(strike).min(1))
    .refine((strikes) => Object.keys(strikes).length > 0, 'expected at least one kind of strike'),
  without: z.array(z.enum(ROUND_STEPS)).optional(),
});

const SCHEMAS: readonly (readonly [kinds: RegExp, schema: z.ZodObject])[] = [
  [/^(kill|power-loss)-all$/, z.object({})],
  [/^(kill|vanish)$/, aimed.extend({ isIdle: flag })],
  [/^(pause|graceful-stop|power-loss|disk-full|new-address|client-partition|partition-one)$/, aimed],
  [/^member-(remove|replace|empty)$/, aimed],
  [/^member-add$/, z.object({ draw, stays: flag, maxNodes: z.int().positive().optional() })],
  [/^((kill|pause|power-loss)-(minority|majority)|partition-bridge)$/, aimed.extend({ order })],
  [/^rolling-restart$/, z.object({ order, isPaced: flag })],
  [/^partition-leader$/, z.object({ target: targetFields.optional() })],
  [/^partition-(halves|majorities-ring)$/, aimed.partial().extend({ order, hitsLeader: flag })],
  [/^partition-one-way$/, aimed.extend({ way: z.enum(['deaf', 'mute']).optional() })],
  [/^partition-flapping$/, aimed.extend({ cutMs: milliseconds, healedMs: milliseconds })],
  [/^(partition-links|dns-failure)$/, onLinks()],
  [/^connection-reset$/, onLinks({ everyMs: milliseconds.optional() })],
  [/^(latency|jitter|loss|narrow|duplicate)$/, onLinks({ shape })],
  [/^client-latency$/, aimed.extend({ delayMs: milliseconds })],
  [/^clock-(jump|drift)$/, aimed.extend({ setting })],
  [/^clock-shift$/, aimed.extend({ seconds: z.number() })],
  [/^cpu-starve$/, aimed.extend({ fraction: z.number().positive() })],
  [/^disk-(slow|freeze)$/, aimed.extend({ cycle: cycle.optional() })],
  [/^(bit-flip|truncate)$/, aimed.extend({ file: draw, damage })],
  [/^sequence-/, sequence],
  [/^random-round$/, round],
];

/** The schema for the action of the built-in fault with this name. */
export function actionSchemaOf(kind: string): z.ZodObject | undefined {
  return SCHEMAS.find(([kinds]) => kinds.test(kind))?.[1];
}
