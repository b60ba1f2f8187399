import { messageOf, requestJson } from '../api.ts';
import { basicAuthorization, logIn } from '../credentials.ts';
import { h } from '../element.ts';
import { field } from '../ui/index.ts';
import { post, remove } from './changes.ts';
import { choice, type Form } from './form-dialog.ts';
import type { User } from './lockout.ts';

const RESCUE = { ttlMs: 600_000, note: 'lets the page undo turning access control on' };

/**
 * Turns access control on, and off again if the password is wrong. A server checks no password while access control
 * is off, so the password cannot be tried first. A temporary token of the same user makes sure that access control
 * can be turned off again.
 */
async function turnOn(user: string, password: string): Promise<void> {
  const { id, token } = await post<{ id: string; token: string }>('v1/tokens', { user, ...RESCUE });
  const byToken = { headers: { authorization: `Bearer ${token}` } };
  const byPassword = { headers: { authorization: basicAuthorization(user, password) } };
  try {
    await post('v1/access', { enabled: true }, byToken);
    // This request waits until the node has applied the change, which the next request would not do.
    await requestJson('v1/users', byToken);
    const answer = await requestJson<{ user: string | null }>('v1/access', byPassword);
    if (answer.user !== user) throw new Error(`that is not the password of ${user}`);
    logIn(user, password);
  } catch (error) {
    try {
      await post('v1/access', { enabled: false }, byToken);
    } catch {
      const rescue = `Access control may be on. For ten minutes, this turns it off: SEAWORTHY_TOKEN=${token} seaworthy access off`;
      throw new Error(`${messageOf(error)}. ${rescue} `, { cause: error });
    }
    await remove('tokens', id, byToken).catch(() => undefined);
    throw new Error(`${messageOf(error)}, so access control is off again`, { cause: error });
  }
  // If the deletion fails, the temporary token still expires by itself.
  await remove('tokens', id).catch(() => undefined);
}

export function turnOnForm(administrators: readonly User[]): Form {
  return {
    title: 'Turn access control on?',
    action: 'Turn on',
    fields: () => [
      h(
        'p',
        null,
        'From then on, clients without a password, token or certificate are refused. Give them theirs first.',
      ),
      field(
        'Log in as',
        choice(
          administrators.map(({ name }) => [name, name]),
          { name: 'user' },
        ),
      ),
      field(
        'Password',
        { name: 'password', type: 'password', required: true, autocomplete: 'current-password' },
        'It can be checked only once access control is on. If it is wrong, the page turns it off again at once.',
      ),
    ],
    submit: async (text) => {
      await turnOn(text('user'), text('password'));
      return `Access control is on, and you are logged in as ${text('user')}.`;
    },
  };
}
