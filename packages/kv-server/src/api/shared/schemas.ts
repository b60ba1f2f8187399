import { z } from '@hono/zod-openapi';

export const encoding = z.enum(['utf8', 'base64']);

export const consistency = z.enum(['linearizable', 'serializable']).default('linearizable').openapi({
  description:
    'linearizable: sees every write completed before. serializable: local read of this node, may be stale.',
});
