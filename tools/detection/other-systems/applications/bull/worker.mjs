import { callOutside, onShutdown } from '../shared/service.mjs';
import { queue } from './queue.mjs';

onShutdown(() => queue.close());
await queue.process(10, async ({ data }) => {
  await callOutside(10);
  await queue.client.sadd('shipped', data.order);
});
