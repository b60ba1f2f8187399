import { createRequire } from 'node:module';

import { postgres } from '../shared/connections.mjs';
import { log } from '../shared/service.mjs';
import { wake } from '../shared/shipping.mjs';

// Older releases export the function only as `default`.
const { default: createSubscriber } = createRequire(import.meta.url)('pg-listen');

// By default, the subscriber stops retrying after 3 s, and checks its connection so rarely that the socket would time
// out in between.
const subscriber = createSubscriber(postgres, { retryTimeout: Infinity, paranoidChecking: 5000 });
subscriber.notifications.on('orders', wake);
subscriber.events.on('connected', wake);
subscriber.events.on('error', (error) => {
  log(error);
  process.exit(1);
});
await subscriber.connect();
await subscriber.listenTo('orders');
wake();
