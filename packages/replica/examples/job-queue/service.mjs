import { ReplicaError } from '@seaworthy/replica';

/** @import { CommandOf, Replica } from '@seaworthy/replica' */
/** @import { JobQueue } from './queue.mjs' */
/** @typedef {{ route: string, key?: string, body?: any }} Request `key` is `SESSION.SEQUENCE`. */
/** @typedef {{ status: number, body: any }} Response */

/**
 * Shorter than the client's timeout, so that the client receives the reason for a failure and tries another process.
 */
const timeoutMs = 2000;

/**
 * The HTTP status for each error code. Any other error of a replica gets 503, which means that the request may have
 * taken effect, and that a retry on another process may succeed.
 * @type {Record<string, number>}
 */
const STATUS_OF = { invalid_argument: 400, proposal_conflict: 409, session_expired: 410 };

/**
 * Answers one request. It touches no socket, so the same code runs behind HTTP and in the simulator.
 *
 * @param {Replica<JobQueue>} replica
 * @param {Request} request
 * @returns {Promise<Response>}
 */
export async function handle(replica, request) {
  try {
    return await dispatch(replica, request);
  } catch (error) {
    if (!(error instanceof ReplicaError)) throw error;
    return { status: STATUS_OF[error.code] ?? 503, body: { error: error.message } };
  }
}

/** @type {typeof handle} */
async function dispatch(replica, { route, key, body }) {
  switch (route) {
    case 'POST /sessions':
      return ok({ session: await replica.openSession({ timeoutMs }) });
    case 'POST /enqueue':
      return write(replica, key, { type: 'enqueue', payload: body?.payload });
    case 'POST /claim':
      return write(replica, key, { type: 'claim', visibilityMs: body?.visibilityMs });
    case 'POST /complete':
      return write(replica, key, { type: 'complete', id: body?.id, attempt: body?.attempt });
    case 'GET /jobs':
      return ok(await replica.read((queue) => queue.inspect(), { timeoutMs }));
    default:
      return { status: 404, body: { error: `there is no ${route}` } };
  }
}

/**
 * @param {Replica<JobQueue>} replica
 * @param {string | undefined} key
 * @param {CommandOf<JobQueue>} command
 */
async function write(replica, key, command) {
  if (key !== undefined && !/^\d+\.\d+$/.test(key))
    return { status: 400, body: { error: 'the idempotency key must be SESSION.SEQUENCE' } };
  const [session, sequence] = key?.split('.').map(Number) ?? [];
  const result = await replica.propose(command, { session, sequence, timeoutMs });
  return 'error' in result ? { status: 409, body: result } : ok(result);
}

/** @param {object} body */
function ok(body) {
  return { status: 200, body };
}
