import type { Login } from '../clients/client.ts';

/** The login of the clients that stay connected. */
export const ROOT: Login = { user: 'root', password: 'password of root' };
/** The login of the clients that connect only briefly. */
export const VISITOR: Login = { user: 'visitor', password: 'password of visitor' };
