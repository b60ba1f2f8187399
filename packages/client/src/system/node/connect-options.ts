/**
 * Node.js gives up each address of a host name but the last after 250 ms. A distant server would be reached only at
 * its last address, which may be of a family that this machine cannot route.
 */
export const CONNECT_OPTIONS = { autoSelectFamilyAttemptTimeout: 500 } as const;
