import { PASSWORD } from '../data.mjs';
import { rows } from './row.mjs';

const name = 'temporary';
const [user, role] = ['user-1', 'role-0'];

// The native client uses the HTTP routes for users, roles and tokens.
export const ACCESS = [
  ...rows('access status', {
    http: (http) => http.get('/v1/access'),
    etcd: (etcd) => etcd.call('AuthStatus'),
  }),
  ...rows('show a user', { etcd: (etcd) => etcd.call('UserGet', { name: user }) }),
  ...rows('show a role', { etcd: (etcd) => etcd.call('RoleGet', { role }) }),
  ...rows('list users', {
    per: 'users',
    http: (http) => http.get('/v1/users'),
    etcd: (etcd) => etcd.call('UserList'),
  }),
  ...rows('list roles', {
    per: 'users',
    http: (http) => http.get('/v1/roles'),
    etcd: (etcd) => etcd.call('RoleList'),
  }),
  ...rows('list tokens', { per: 'users', http: (http) => http.get('/v1/tokens') }),
  ...rows('add and delete a user', {
    http: async (http) => {
      await http.post('/v1/users', { name });
      await http.delete(`/v1/users/${name}`);
    },
    etcd: async (etcd) => {
      await etcd.call('UserAdd', { name, options: { no_password: true } });
      await etcd.call('UserDelete', { name });
    },
  }),
  ...rows('add and delete a role', {
    http: async (http) => {
      await http.post('/v1/roles', { name, permissions: [] });
      await http.delete(`/v1/roles/${name}`);
    },
    etcd: async (etcd) => {
      await etcd.call('RoleAdd', { name });
      await etcd.call('RoleDelete', { role: name });
    },
  }),
  ...rows('grant and revoke a role', {
    etcd: async (etcd) => {
      await etcd.call('UserGrantRole', { user, role });
      await etcd.call('UserRevokeRole', { name: user, role });
    },
  }),
  ...rows('grant and revoke a permission', {
    etcd: async (etcd) => {
      const key = Buffer.from(name);
      await etcd.call('RoleGrantPermission', { name: role, perm: { key } });
      await etcd.call('RoleRevokePermission', { role, key });
    },
  }),
  ...rows('create and revoke a token', {
    http: async (http) => http.delete(`/v1/tokens/${(await http.post('/v1/tokens', { user })).id}`),
  }),
  ...rows('change a password', {
    etcd: (etcd) => etcd.call('UserChangePassword', { name: user, password: PASSWORD }),
  }),
  ...rows('login with a token', {
    lines: (lines, server) => lines.call('login', { token: server.user.token }),
  }),
  ...rows('login with a password', {
    lines: (lines) => lines.call('login', { user: 'root', password: PASSWORD }),
    etcd: (etcd) => etcd.call('Authenticate', { name: 'root', password: PASSWORD }),
  }),
  ...rows('turn access control off and on', {
    // etcd ends all logins when access control is turned off.
    suitsEtcd: false,
    etcd: async (etcd) => {
      await etcd.call('AuthDisable');
      await etcd.call('AuthEnable');
    },
  }),
];
