/** The close codes of RFC 6455 §7.4.1 that this API uses. */
export const CLOSE = {
  goingAway: 1001,
  protocolError: 1002,
  unsupported: 1003,
  policy: 1008,
  internalError: 1011,
  /** From the IANA registry that the RFC refers to. */
  tryAgainLater: 1013,
} as const;
