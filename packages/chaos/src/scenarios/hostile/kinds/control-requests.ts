import { httpCall } from '../callers/http-call.ts';
import { allServers, crowd, type Kind } from '../kind.ts';

export const monitoring: Kind = {
  does: 'request metrics, state hashes, members and the API description without pause, 24 at a time',
  run: async (scene) => {
    const paths = ['/metrics', '/v1/status?hash=true', '/v1/members', '/openapi.json', '/readyz?verbose'];
    const servers = allServers(scene);
    await crowd(scene, 24, async () => {
      scene.tally.did('requests');
      await httpCall(scene, scene.random.pick(servers), { path: scene.random.pick(paths) });
    });
  },
};

export const sessions: Kind = {
  does: 'open thousands of sessions and never close them',
  run: async (scene) => {
    await crowd(scene, 50, async () => {
      scene.tally.did('sessions');
      await httpCall(scene, scene.leader, { method: 'POST', path: '/v1/sessions' });
    });
  },
};

export const wrongServer: Kind = {
  does: 'write through followers, as behind a load balancer; half of them let the follower forward the write',
  run: async (scene) => {
    await crowd(scene, 50, async (client) => {
      scene.tally.did('puts');
      await httpCall(scene, scene.random.pick(scene.followers), {
        method: 'PUT',
        path: `/v1/kv/greedy%2Fwrong-server-${client}`,
        headers: {
          'content-type': 'application/octet-stream',
          'seaworthy-pass-on': String(client % 2 === 0),
        },
        body: 'x'.repeat(1000),
      });
    });
  },
};
