import { ISOLATION_LEVELS } from '@seaworthy/porcupine/internal';
import { z } from 'zod';

const index = z.int().nonnegative();

const level = z.enum(ISOLATION_LEVELS);

const dependency = z.object({
  from: index,
  to: index,
  type: z.enum(['ww', 'wr', 'rw', 'process', 'realtime']),
  key: z.union([z.string(), z.number(), z.boolean()]).optional(),
  sentence: z.string(),
});

/**
 * Drops a field whose value does not match the schema, as if it were an unknown field. A test's checker may use a field
 * of the same name for its own purposes.
 */
function ifValid<Schema extends z.ZodType>(schema: Schema): z.ZodCatch<z.ZodOptional<Schema>> {
  return schema.optional().catch(undefined);
}

/** Reads a `ReportedViolation` as a `CheckerViolation`. */
export const violationSchema = z.preprocess(
  (given) => (typeof given === 'string' ? { sentence: given } : given),
  z.object({
    sentence: z.string().min(1),
    operations: z.array(z.union([index, z.object({ index }).transform((one) => one.index)])).optional(),
    key: z.string().optional(),
    minimal: z.boolean().optional(),
    at: ifValid(index),
    type: ifValid(z.string()),
    name: ifValid(z.string()),
    violates: ifValid(z.array(level)),
    cycle: ifValid(z.array(dependency)),
  }),
);

/** The fields of a `CheckerResult` about isolation. */
export const ISOLATION_FIELDS = {
  allowed: ifValid(z.array(violationSchema)),
  isolation: ifValid(
    z.object({
      level,
      proved: z.boolean(),
      levels: z.record(level, z.string()),
      violated: z.array(level),
      holds: z.array(level),
      mistakes: z.array(z.object({ type: z.string(), sentence: z.string() })),
    }),
  ),
} as const;
