import { serve } from '../shared/service.mjs';
import { queue } from './queue.mjs';

// By default a job fails for good after one error.
const options = { delay: 1000, attempts: 100, backoff: 1000 };

serve({
  order: async ({ value }) => void (await queue.add({ order: value }, options)),
  read: async () => (await queue.client.smembers('shipped')).map(Number),
});
