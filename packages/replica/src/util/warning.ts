/** Something an operator should know although the server goes on. */
export interface Warning {
  readonly component: 'storage' | 'peers' | 'clients' | 'server';
  readonly code: string;
  readonly message: string;
  readonly error?: unknown;
}
