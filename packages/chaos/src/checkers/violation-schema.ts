import { z } from 'zod';

const index = z.int().nonnegative();

/** Reads a `ReportedViolation` as a `CheckerViolation`. */
export const violationSchema = z.preprocess(
  (given) => (typeof given === 'string' ? { sentence: given } : given),
  z.object({
    sentence: z.string().min(1),
    operations: z.array(z.union([index, z.object({ index }).transform((one) => one.index)])).optional(),
    key: z.string().optional(),
    minimal: z.boolean().optional(),
  }),
);
