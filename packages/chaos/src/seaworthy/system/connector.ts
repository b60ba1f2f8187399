import { Agent } from 'node:http';

import { createClient, type Client } from '@seaworthy/client';

import { sendHttp } from '../../runner/clients/json-http-client.ts';

/** How the runner's monitor and nemesis connect to the servers of a Seaworthy cluster. */
export interface ServerConnector {
  /** Fetches a JSON document from a server. Rejects if the server does not return one. */
  getJson(url: string, signal: AbortSignal): Promise<unknown>;
  openClient(clientUrls: readonly string[]): Client;
}

/** Keeps connections alive, because the runner polls each node ten times a second. */
const agent = new Agent({ keepAlive: true });

/** Without TLS or credentials. */
export const PLAIN_CONNECTOR: ServerConnector = {
  async getJson(url, signal) {
    const { status, body } = await sendHttp({ agent }, { method: 'GET', url }, signal);
    if (status !== 200) throw new Error(`it answers with status ${status}`);
    return body;
  },
  openClient: (clientUrls) => createClient({ endpoints: clientUrls }),
};
