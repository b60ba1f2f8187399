/** The guarantees that runs with slow clients check, by the name that a violation reports. */
export const SLOW_CLIENT_PROPERTIES = {
  'call-succeeds':
    'a call whose bytes can arrive within its deadline succeeds, and so does the renewal of a lease',
  'no-orphaned-lock':
    'no lock, and no place in its queue, stays with a connected client that does not know it has it',
} as const;

export type SlowClientProperty = keyof typeof SLOW_CLIENT_PROPERTIES;
