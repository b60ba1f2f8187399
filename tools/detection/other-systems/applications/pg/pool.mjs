import pg from 'pg';

import { postgres } from '../shared/connections.mjs';
import { log } from '../shared/service.mjs';

/**
 * Before 8.0.3, pg connects a socket only if its `readyState` is `closed`. New sockets had that state only up to
 * Node.js 12.
 */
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
