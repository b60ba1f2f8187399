import pg from 'pg';

import { postgres } from '../shared/connections.mjs';
import { log } from '../shared/service.mjs';

/** Before 8.0.3, pg connects only a socket that says it is closed, as a new one did up to Node.js 12. */
class Client extends pg.Client {
  constructor(options) {
    super({
      ...options,
      stream: Object.defineProperty(postgres.stream(), 'readyState', { value: 'closed' }),
    });
    this.on('error', log);
  }
}

export const pool = new pg.Pool({ ...postgres, Client }).on('error', log);
