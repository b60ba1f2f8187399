import type { z } from 'zod';

import { ChaosError } from '../../../errors.ts';
import type { Body } from '../../environment/message-relay.ts';
import type { Json } from '../../history/operation.ts';
import type { Client } from '../connection.ts';
import { ErrorReply, MalformedReply, REQUESTS, type Call } from './requests.ts';

/** The errors that say that a request did not happen. After any other, its outcome is unknown. */
const DEFINITE_CODES: readonly number[] = [1, 10, 11, 12, 14, 20, 21, 22, 30];
const COMMON_FIELDS: readonly string[] = ['type', 'msg_id', 'in_reply_to'];

/** Performs one of Maelstrom's workloads with its messages. Throws `bad_arguments` for another workload. */
export function maelstromClient(workload: string): Client {
  const requests = Object.hasOwn(REQUESTS, workload) ? REQUESTS[workload] : undefined;
  if (requests === undefined)
    throw new ChaosError(
      'bad_arguments',
      `workload: expected one of Maelstrom's, ${Object.keys(REQUESTS).join(', ')}; found ${workload}`,
    );
  return ({ id, openChannel }) => {
    const channel = openChannel?.();
    return {
      async invoke({ f, key = '', value = null }, signal) {
        const perform = requests[f];
        if (perform === undefined) throw new ChaosError('bad_client', `${workload} has no operation ${f}`);
        if (channel?.isOpen !== true) return { type: 'fail', error: `${id} is down` };
        const call = async (request: Body, field?: string, schema?: z.ZodType): Promise<unknown> =>
          readReply(await channel.request(request, signal), `${String(request['type'])}_ok`, field, schema);
        try {
          return { type: 'ok', value: (await perform(call as Call, { f, key, value })) as Json | undefined };
        } catch (error) {
          if (error instanceof ErrorReply && DEFINITE_CODES.includes(error.code))
            return { type: 'fail', error: error.message };
          if (error instanceof MalformedReply) channel.refuseReply(error.message);
          throw error;
        }
      },
    };
  };
}

function readReply(reply: Body, type: string, field = '', schema?: z.ZodType): unknown {
  // Maelstrom's Go library omits the field `code` if it is 0.
  const { code = 0, text } = reply;
  if (reply['type'] === 'error')
    throw typeof code === 'number'
      ? new ErrorReply(code, text)
      : new MalformedReply('the code of an error must be a number');
  if (reply['type'] !== type) throw new MalformedReply(`its type must be ${type} or error`);
  const parsed = schema?.safeParse(reply[field]);
  const [issue] = parsed?.error?.issues ?? [];
  if (issue !== undefined)
    throw new MalformedReply(
      field in reply
        ? `its ${[field, ...issue.path].join('.')} is wrong: ${issue.message}`
        : `${type} needs the field ${field}`,
    );
  const surplus = Object.keys(reply).find((name) => name !== field && !COMMON_FIELDS.includes(name));
  if (surplus !== undefined)
    throw new MalformedReply(`${type} must not have the field ${JSON.stringify(surplus.slice(0, 50))}`);
  return parsed?.data;
}
