/** The guarantees that runs with an `accessLoad` check, by the name that a violation reports. */
export const ACCESS_PROPERTIES = {
  'rights-kept': 'a request is refused for its credential or its rights exactly when the manual says so',
  'answer-exact': 'every other answer is that of the model, also the refusals at a limit or under an alarm',
  'snapshot-complete':
    'a machine that is restored from its snapshot every few entries gives the same replies',
} as const;

export type AccessProperty = keyof typeof ACCESS_PROPERTIES;
