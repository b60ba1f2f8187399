// Accepts each element as a job, which a worker then adds to a set of Redis.
import { database, load, logError, serve } from './app.mjs';

const { Queue, Worker } = load('bullmq');
const Redis = load('ioredis');

const redis = new Redis(database).on('error', logError);
const queue = new Queue('adds', { connection: database }).on('error', logError);
// By default a job fails for good after one error, or once its worker has crashed twice.
const options = { connection: database, maxStalledCount: 100 };
new Worker('adds', ({ data }) => redis.sadd(data.key, data.element), options).on('error', logError);

serve({
  add: async (key, element) => void (await queue.add('add', { key, element }, { attempts: 100 })),
  read: (key) => redis.smembers(key),
});
