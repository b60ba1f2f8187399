// Publishes each element, and answers once a subscriber has added it to a set of Redis.
import { EventEmitter, once } from 'node:events';

import { database, load, logError, serve } from './app.mjs';

const { createClient } = load('redis');
const [redis, subscriber] = [1, 2].map(() => createClient({ socket: database }).on('error', logError));
await Promise.all([redis.connect(), subscriber.connect()]);

const stored = new EventEmitter();
await subscriber.subscribe('adds', (message) => {
  const [key, element] = message.split(' ');
  redis.sAdd(key, element).then(() => stored.emit(message), logError);
});

serve({
  async add(key, element) {
    const message = `${key} ${element}`;
    const signal = AbortSignal.timeout(5000);
    await Promise.all([once(stored, message, { signal }), redis.publish('adds', message)]);
  },
  read: (key) => redis.sMembers(key),
});
