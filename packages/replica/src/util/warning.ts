/** A problem that an operator should know about, although the server keeps running. */
export interface Warning {
  readonly component: 'storage' | 'peers' | 'clients' | 'server';
  readonly code: string;
  readonly message: string;
  readonly error?: unknown;
}
