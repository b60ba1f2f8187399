import { Agent as PlainAgent } from 'node:http';
import { Agent as TlsAgent } from 'node:https';

import { createClient, type Client, type ClientTlsOptions } from '@seaworthy/client';

import { sendHttp, type HttpAnswer, type HttpRequest } from '../../runner/clients/json-http-client.ts';
import type { ServerConnector } from '../system/connector.ts';

/** The user and password of the clients once authentication is on. */
export const CLIENTS = { user: 'clients', password: 'in the clear, for a cluster of a minute' } as const;

/** Connects to a cluster that switches to TLS while it is in use. */
export class TlsUpgradeConnector implements ServerConnector {
  readonly #plain = new PlainAgent({ keepAlive: true });
  #tls: { readonly agent: TlsAgent; readonly admin: ClientTlsOptions } | null = null;
  #token: string | null = null;

  /** Encrypts new connections from now on. `admin`: the client certificate with all permissions. */
  encrypt(admin: ClientTlsOptions): void {
    this.#tls = { agent: new TlsAgent({ keepAlive: true, ca: admin.ca as string }), admin };
  }

  get isEncrypted(): boolean {
    return this.#tls !== null;
  }

  /** The token that HTTP requests carry from now on. */
  set token(token: string) {
    this.#token = token;
  }

  async send(request: HttpRequest, signal: AbortSignal): Promise<HttpAnswer> {
    const url = this.#urlOf(request.url);
    const headers = this.#token === null ? {} : { authorization: `Bearer ${this.#token}` };
    return await sendHttp({ agent: this.#tls?.agent ?? this.#plain, headers }, { ...request, url }, signal);
  }

  async getJson(url: string, signal: AbortSignal): Promise<unknown> {
    const { status, body } = await this.send({ method: 'GET', url }, signal);
    if (status !== 200) throw new Error(`it answers with status ${status}`);
    return body;
  }

  /** A client with all permissions. */
  openClient(clientUrls: readonly string[]): Client {
    return createClient({
      endpoints: clientUrls.map((url) => this.#urlOf(url)),
      ...(this.#tls === null ? {} : { tls: this.#tls.admin }),
    });
  }

  close(): void {
    this.#plain.destroy();
    this.#tls?.agent.destroy();
  }

  #urlOf(url: string): string {
    return this.#tls === null ? url : encrypted(url);
  }
}

export function encrypted(url: string): string {
  return url.replace(/^http:/, 'https:');
}
