import connect from 'postgres';

import { postgres } from '../shared/connections.mjs';
import { serve } from '../shared/service.mjs';
import { wake } from '../shared/shipping.mjs';

// In seconds. By default a dead connection is noticed after a minute, and attempts to connect are up to 50 s apart.
const timeouts = { keep_alive: 5, connect_timeout: 10, backoff: () => 1 };
const sql = connect({ host: postgres.host, user: postgres.user, ...timeouts });

// The second function is called whenever the client has begun to listen.
await sql.listen('orders', wake, wake);
serve({ health: () => 'ok' });
