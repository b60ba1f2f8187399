/** A run of seconds, which shows that a nightly program still works. */
interface ShortCase {
  readonly args: string;
  readonly prints: RegExp;
  /** Default 0. */
  readonly exitCode?: number;
}

/** By nx target. `chaos:test` has its short runs in the stage `system`. */
export const SHORT_CASES: Readonly<Record<string, ShortCase>> = {
  'chaos:conformance': { args: 'namespaces --only ^pause.is', prints: /^ok namespaces: pause/m },
  'chaos:hostile': { args: '--time-limit 20s --only long-keys --seed 1', prints: /^PASSED/m },
  'chaos:mutants': { args: '--list --package core --each 1', prints: /^core\/\S+:condition:/m },
  'tools:bench': { args: 'check --short --against .. --only quiet', prints: /one put after another/ },
  'tools:memory': {
    args: '--only clients --node 24 --tls off --steps native.fan-out',
    prints: /clients got 1 MiB/,
  },
  'tools:seed-search': { args: 'chaos-bugs --only quorum-of-half', prints: /^1 of 1 caught/m },
  'tools:upgrade': { args: '--from ..', prints: /none failed, each once/ },

  // The least work of these takes minutes. They load all their modules before they refuse an argument.
  'chaos:jepsen': { args: '--seeds 0', prints: /whole number above 0/, exitCode: 1 },
  'tools:kubernetes': { args: '--only none', prints: /--only: expected some of/, exitCode: 64 },
  'tools:operations': { args: '--none', prints: /Unknown option '--none'/, exitCode: 1 },
  'tools:site-build': { args: '--port none', prints: /--port: expected a port/, exitCode: 1 },
  'tools:toolchains': { args: 'none', prints: /^usage: .*node-22/m, exitCode: 2 },
};
