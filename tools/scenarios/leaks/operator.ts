import { once } from 'node:events';

import WebSocket from 'ws';

import { basic, httpTo, type Target } from '../clients/client.ts';
import { ROOT } from './users.ts';

/** Sends a node the requests that monitoring, the console and administrators send. */
export async function operatorRound(target: Target): Promise<void> {
  const authorization = basic(ROOT);
  const http = httpTo(target, ROOT);
  try {
    for (const path of ['/metrics', '/readyz', '/v1/status', '/v1/members', '/v1/leases'])
      await http.call('GET', path);

    const { id, token } = await http.call<{ id: string; token: string }>('POST', '/v1/tokens', {
      user: ROOT.user,
    });
    http.headers['authorization'] = `Bearer ${token}`;
    const { session } = await http.call<{ session: number }>('POST', '/v1/sessions', {});
    await http.call('DELETE', `/v1/sessions/${session}`);
    http.headers['authorization'] = authorization;
    await http.call('DELETE', `/v1/tokens/${id}`);

    const viewer = new WebSocket(`ws://${target.host}:${target.port}/v1/live`, {
      headers: { authorization },
    });
    await once(viewer, 'message');
    viewer.terminate();
  } finally {
    http.close();
  }
}
