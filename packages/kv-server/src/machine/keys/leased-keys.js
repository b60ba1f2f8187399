export const NO_LEASES = { overheadBytes: 0, attach: () => undefined, detach: () => undefined };
//# sourceMappingURL=leased-keys.js.map