import { httpCall } from '../callers/http-call.ts';
import { allServers, runClients, type Kind } from '../kind.ts';

/** These clients request metrics, state hashes, members and the API description without pause, 24 at a time. */
export const monitoring: Kind = async (context) => {
  const paths = ['/metrics', '/v1/status?hash=true', '/v1/members', '/openapi.json', '/readyz?verbose'];
  const servers = allServers(context);
  await runClients(context, 24, async () => {
    context.tally.count('requests');
    await httpCall(context, context.random.pick(servers), { path: context.random.pick(paths) });
  });
};

/** These clients open thousands of sessions and never close them. */
export const sessions: Kind = async (context) => {
  await runClients(context, 50, async () => {
    context.tally.count('sessions');
    await httpCall(context, context.leader, { method: 'POST', path: '/v1/sessions' });
  });
};

/** These clients write through followers, as behind a load balancer; half of them let the follower forward the write. */
export const wrongServer: Kind = async (context) => {
  await runClients(context, 50, async (client) => {
    context.tally.count('puts');
    await httpCall(context, context.random.pick(context.followers), {
      method: 'PUT',
      path: `/v1/kv/greedy%2Fwrong-server-${client}`,
      headers: {
        'content-type': 'application/octet-stream',
        'seaworthy-pass-on': String(client % 2 === 0),
      },
      body: 'x'.repeat(1000),
    });
  });
};
