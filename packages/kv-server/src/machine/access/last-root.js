import { ROOT } from './access.js';
export const LOCKED_OUT = {
    code: 'root_required',
    message: `while access control is on, a user with the role ${ROOT} must have a password or a token; give it one first`,
    leader: null,
    leaderUrl: null,
};
/** Whether access control would be on after a change at log time `now`, and the change leaves no root a password or a token. */
export function locksOut(access, change, now) {
    if (!access.isOn)
        return change.do === 'enable' && rootCredentials(access, now).length === 0;
    if (!MAY_END.has(change.do))
        return false;
    const credentials = rootCredentials(access, now);
    return credentials.length > 0 && credentials.every((credential) => ends(change, credential));
}
const MAY_END = new Set([
    'set-user',
    'set-user-role',
    'delete-user',
    'delete-token',
]);
/** Logins do not count, as they end with their password. */
function rootCredentials({ users, tokens }, now) {
    const roots = new Map([...users].filter(([, { roles }]) => roles.includes(ROOT)));
    const credentials = [];
    for (const [user, { password }] of roots)
        if (password !== null)
            credentials.push({ user, token: null });
    for (const [token, { user, endsAt, isLogin }] of tokens)
        if (roots.has(user) && isLogin !== true && (endsAt === null || endsAt > now))
            credentials.push({ user, token });
    return credentials;
}
function ends(change, { user, token }) {
    if (change.do === 'delete-token')
        return change.id === token;
    if (!('name' in change) || change.name !== user)
        return false;
    if (change.do === 'set-user-role')
        return change.role === ROOT && !change.has;
    if (change.do !== 'set-user')
        return change.do === 'delete-user';
    return change.roles?.includes(ROOT) === false || (token === null && change.password === null);
}
//# sourceMappingURL=last-root.js.map