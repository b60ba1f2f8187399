import type { Login } from '../clients/client.ts';

/** Of the clients that stay. */
export const ROOT: Login = { user: 'root', password: 'password of root' };
/** Of the clients that come and go. */
export const VISITOR: Login = { user: 'visitor', password: 'password of visitor' };
