import { connect } from '../shared/old-ioredis.mjs';
import { serve } from '../shared/service.mjs';

const store = connect();

serve({
  order: async ({ value }) => void (await store.lpush('waiting', value)),
  read: async () => (await store.smembers('shipped')).map(Number),
});
