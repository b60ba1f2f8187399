import { connect } from 'node:net';
import { createInterface } from 'node:readline';

import type { Connect } from './client.ts';

interface Answer {
  readonly watch: number;
  readonly lease: number;
  readonly changes?: unknown;
  readonly error?: string;
}

export const connectLines: Connect = async ({ linePort }, login) => {
  const socket = connect({ host: '127.0.0.1', port: linePort, noDelay: true });
  /** Answers come in the order of their requests. */
  const waiting: ((answer: Answer) => void)[] = [];
  const watchers = new Map<number, () => void>();
  createInterface({ input: socket })
    .on('error', ({ message }: Error) =>
      waiting.splice(0).forEach((resolve) => resolve({ error: message } as Answer)),
    )
    .on('line', (line) => {
      const answer = JSON.parse(line) as Answer;
      if (answer.changes === undefined) waiting.shift()?.(answer);
      else watchers.get(answer.watch)?.();
    });
  const call = async (op: string, fields: object): Promise<Answer> => {
    socket.write(`${JSON.stringify({ op, ...fields })}\n`);
    const answer = await new Promise<Answer>((resolve) => waiting.push(resolve));
    if (answer.error !== undefined) throw new Error(`${op}: ${answer.error}`);
    return answer;
  };
  await call('login', login);
  return {
    get: (key) => call('get', { key }),
    put: (key, value) => call('put', { key, value }),
    list: (prefix) => call('list', { prefix }),
    async watch(key, onChange) {
      const { watch } = await call('watch', { key });
      watchers.set(watch, onChange);
      return () => {
        watchers.delete(watch);
        return call('unwatch', { watch });
      };
    },
    async grant(ttlSeconds) {
      const { lease } = await call('grant', { ttlMs: ttlSeconds * 1_000 });
      return {
        put: (key, value) => call('put', { key, value, lease }),
        renew: () => call('renew', { lease }),
        revoke: () => call('revoke', { lease }),
        async lock(name) {
          await call('put', { key: `${name}-${lease}`, value: '', lease });
          return () => call('delete', { key: `${name}-${lease}` });
        },
      };
    },
    // A client that merely ends its side would still get the changes of its watches.
    close: () => socket.resetAndDestroy(),
  };
};
