export {};
//# sourceMappingURL=change-outcome.js.map