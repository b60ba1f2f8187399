import Queue from 'bull';

import { connect } from '../shared/old-ioredis.mjs';
import { log } from '../shared/service.mjs';

// Bull asks for these options on the connections that block or subscribe.
const waiting = { enableReadyCheck: false, maxRetriesPerRequest: null };

export const queue = new Queue('orders', {
  createClient: (type) => connect(type === 'client' ? {} : waiting),
  // By default a job fails for good once its worker has crashed twice.
  settings: { maxStalledCount: 100 },
}).on('error', log);
