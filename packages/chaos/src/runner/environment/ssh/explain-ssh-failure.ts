/** Error messages of `ssh`, the login shell and `sudo`, each with an explanation for the user. */
const CAUSES: readonly (readonly [RegExp, string])[] = [
  [
    /IDENTIFICATION HAS CHANGED/,
    'its host key has changed; if that is expected, remove the old one with `ssh-keygen -R`',
  ],
  [
    /Host key verification failed/,
    'its host key is not known; connect once with `ssh` to check and accept it',
  ],
  [/Could not resolve hostname/, 'its name cannot be resolved'],
  [/Connection refused/, 'it refuses the connection'],
  [/timed out|No route to host|Network is unreachable/, 'it does not answer'],
  [
    /Permission denied \(.*(password|keyboard-interactive)/,
    'it accepts none of the keys and asks for a password; add a key with `ssh-copy-id`',
  ],
  [/Permission denied \(/, 'it accepts none of the keys'],
  [
    /sudo: (command )?not found|not found: sudo/,
    'the user is not root and there is no sudo: apt-get install sudo',
  ],
  [/sudo: |sudoers/, 'the user is not root and may not use sudo without a password'],
  [/ENOENT/, 'this computer has no ssh: apt-get install openssh-client'],
];

/** The cause of a failed connection, followed by the last line that was printed. */
export function explainSshFailure(printed: string): string {
  const last = printed.trim().split(/\r?\n/).at(-1) ?? '';
  const cause = CAUSES.find(([pattern]) => pattern.test(printed))?.[1];
  return cause === undefined ? last || 'ssh ended without a message' : `${cause} (${last})`;
}
