import { createClient, type Client } from '@seaworthy/client';

/** How the runner's monitor and nemesis connect to the servers of a Seaworthy cluster. */
export interface ServerConnector {
  /** Gets a document from a server; rejects if it has none. */
  getJson(url: string, signal: AbortSignal): Promise<unknown>;
  openClient(clientUrls: readonly string[]): Client;
}

/** Without TLS or credentials. */
export const PLAIN_CONNECTOR: ServerConnector = {
  async getJson(url, signal) {
    const response = await fetch(url, { signal });
    if (!response.ok) throw new Error(`it answers with status ${response.status}`);
    return await response.json();
  },
  openClient: (clientUrls) => createClient({ endpoints: clientUrls }),
};
