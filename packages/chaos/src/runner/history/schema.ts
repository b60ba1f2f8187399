import { z } from 'zod';

import { ASSUMPTION_CODES } from './assumption.ts';
import { KEYS_FUNCTIONS, NOTE_KINDS } from './event.ts';
import { PHASES, RULES } from './run-notes.ts';
import { STORED_REASON_CODES } from './upgrade.ts';

const index = z.number().int().nonnegative();
const value = z.union([z.string(), z.number(), z.null()]);

/** A client's event as it may appear in a file. Histories written by other tools may lack `index`, `time` and `key`. */
const operationEvent = z.looseObject({
  index: index.optional(),
  time: z.number().nonnegative().optional(),
  process: z.number().int().nonnegative(),
  type: z.enum(['invoke', 'ok', 'fail', 'info']),
  f: z.enum(['read', 'get', 'write', 'put', 'append', 'delete', 'cas', ...KEYS_FUNCTIONS]),
  key: z.union([z.string(), z.number()]).optional(),
  value: z.union([value, z.boolean(), z.tuple([value, value])]).optional(),
  node: z.string().optional(),
  revision: z.number().optional(),
  current: value.optional(),
  error: z.string().optional(),
  request: z.looseObject({ do: z.string() }).optional(),
  answer: z.looseObject({ did: z.string() }).optional(),
  since: z.number().optional(),
});

/** The event of a workload that defines its own operations. */
const workloadEvent = operationEvent.extend({
  workload: z.string(),
  f: z.string(),
  key: z.string().default(''),
  value: z.unknown().optional(),
});

const faultRecord = z.looseObject({
  id: z.string(),
  kind: z.string(),
  effects: z.array(z.string()).optional(),
  nodes: z.array(z.string()),
  description: z.string(),
  status: z.enum(['installed', 'skipped', 'indeterminate']),
  reason: z.string().optional(),
  evidence: z.string().optional(),
  findings: z.looseObject({}).optional(),
  steps: z.array(z.object({ time: z.number(), description: z.string() })).optional(),
  measured: z.record(z.string(), z.union([z.number(), z.string(), z.boolean()])).optional(),
});

const texts = z.array(z.string());

export const finalState = z.object({
  states: z.array(z.object({ node: z.string(), member: z.string(), applied: z.int(), hash: z.string() })),
  missing: texts,
});

const runStart = z.looseObject({
  workload: z.string(),
  options: z.record(z.string(), z.json()).optional(),
  reads: texts,
  refusals: z.record(z.string(), z.json()).optional(),
  hasAllRefusals: z.boolean().optional(),
  nodes: texts,
  leadership: z.enum(['elected', 'fixed', 'none']),
  spared: texts.optional(),
  upgrade: z.enum(['one way', 'and back']).optional(),
  hasOwnGenerator: z.boolean().optional(),
  electionTimeoutMs: z.coerce.number().optional(),
  depth: z.enum(['default', 'thorough']).optional(),
  isTimeLimited: z.boolean().optional(),
  isBrief: z.boolean().optional(),
  hasFixedMembers: z.boolean().optional(),
  tolerates: index.optional(),
  demandsService: z.boolean().optional(),
  availability: z.number().optional(),
  stricterThan: z.object({ tool: z.string(), rules: z.array(z.enum(RULES)) }).optional(),
  recoveryMs: z.coerce.number(),
  waived: z.array(z.enum(RULES)),
  strict: z.boolean().optional(),
});

const coverage = z.object({ declared: texts.optional(), met: index, unmet: texts, losses: texts }).optional();

const runEnd = z.looseObject({
  events: index,
  nemeses: texts,
  minOperations: z.coerce.number(),
  succeeded: index.optional(),
  troubles: texts,
  troubleCodes: z.array(z.enum(STORED_REASON_CODES)).optional(),
  assumptions: z
    .array(
      z.object({
        code: z.enum(ASSUMPTION_CODES),
        message: z.string(),
        remedy: z.string(),
        excuses: z.enum(['an outage', 'any violation']).optional(),
      }),
    )
    .optional(),
  standbys: texts.optional(),
  wasStopped: z.boolean(),
  thoroughEffects: texts.optional(),
  ending: finalState.optional(),
  assertions: z.object({ logs: coverage, sdk: coverage }).optional(),
  messages: z.object({ all: index, servers: index }).optional(),
  ratePerSecond: z.number().optional(),
});

const application = z.object({
  services: z.array(z.looseObject({ name: z.string(), nodes: texts })),
  dependencies: z.array(z.looseObject({ from: z.string(), to: z.string() })),
});

const noteRecord = z.looseObject({
  kind: z.enum(NOTE_KINDS),
  application: application.optional(),
  versions: z.array(z.object({ node: z.string(), name: z.string(), index: z.literal([0, 1]) })).optional(),
  topology: z
    .object({ nodes: texts, stopped: texts, paused: texts, cut: z.array(z.tuple([z.string(), z.string()])) })
    .optional(),
  node: z.string().optional(),
  term: z.number().int().nonnegative().optional(),
  isGuess: z.boolean().optional(),
  description: z.string(),
  log: texts.optional(),
  assertion: z.string().optional(),
  at: z.number().optional(),
  missing: z
    .array(
      z.object({ key: z.string(), writes: z.array(index).optional(), since: z.number(), until: z.number() }),
    )
    .optional(),
  phase: z.enum(PHASES).optional(),
  run: runStart.optional(),
  nodes: texts.optional(),
  end: runEnd.optional(),
});

const nemesisHead = {
  index: index.optional(),
  time: z.number().nonnegative().optional(),
  process: z.literal('nemesis'),
  type: z.literal('info'),
} as const;

const nemesisEvent = z.discriminatedUnion('f', [
  z.looseObject({ ...nemesisHead, f: z.literal('start'), value: faultRecord }),
  z.looseObject({ ...nemesisHead, f: z.literal('stop'), value: faultRecord }),
  z.looseObject({ ...nemesisHead, f: z.literal('note'), value: noteRecord }),
]);

export type RawOperationEvent = z.infer<typeof operationEvent | typeof workloadEvent>;
export type RawNemesisEvent = z.infer<typeof nemesisEvent>;

/** The form of one line, or the first thing that is wrong with it. */
export type Shape =
  | { readonly ok: true; readonly event: RawOperationEvent | RawNemesisEvent }
  | { readonly ok: false; readonly expected: string; readonly found: string };

export function readShape(json: unknown): Shape {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) {
    return { ok: false, expected: 'an event (a JSON object)', found: show(json) };
  }
  const { process, workload } = json as Record<string, unknown>;
  if (process !== 'nemesis' && !(Number.isInteger(process) && (process as number) >= 0)) {
    return { ok: false, expected: '"process" to be a whole number or "nemesis"', found: show(process) };
  }
  const clientEvent = typeof workload === 'string' ? workloadEvent : operationEvent;
  const parsed = (process === 'nemesis' ? nemesisEvent : clientEvent).safeParse(json);
  if (parsed.success) return { ok: true, event: parsed.data };
  const [issue] = parsed.error.issues;
  const path = issue?.path ?? [];
  const at = path.reduce<unknown>(
    (part, name) => (part as Record<PropertyKey, unknown> | undefined)?.[name],
    json,
  );
  const field = path.join('.');
  return { ok: false, expected: `"${field}" as ${wanted(field, issue?.message)}`, found: show(at) };
}

function wanted(field: string, message = 'a valid value'): string {
  switch (field) {
    case 'type':
      return 'invoke, ok, fail or info';
    case 'f':
      return 'read, get, write, put, append, delete or cas (start, stop or note for the nemesis)';
    case 'key':
      return 'a string or a number';
    case 'value':
      return 'a string, a number, null, a boolean, or [expected, new] of a cas';
    default:
      return `the format has it (${message})`;
  }
}

/** A value as it goes into an error message: JSON, cut short. */
export function show(value: unknown): string {
  if (value === undefined) return 'nothing';
  const text = JSON.stringify(value);
  return text.length > 80 ? `${text.slice(0, 77)}...` : text;
}
