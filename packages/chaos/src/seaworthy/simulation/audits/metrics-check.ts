import type { Effect, Input, NodeMetrics } from '@seaworthy/core';

import { assertAudit } from './properties.ts';

/** For each type of effect, the metric that counts it. */
const COUNTED: Readonly<Partial<Record<Effect['type'], keyof NodeMetrics>>> = {
  persist: 'writes',
  refused: 'proposalsRefused',
  forwarded: 'proposalsForwarded',
  'read-ready': 'readsConfirmed',
  'reads-refused': 'readsRefused',
  truncated: 'truncations',
  configuration: 'configurations',
  install: 'snapshotsInstalled',
};
const GAUGES = /^(logMemory|uncommitted|unapplied)Bytes$/;

/**
 * Counts the inputs and effects in the steps of one process, and compares the totals with the metrics of that process.
 */
export class MetricsCheck {
  readonly #counts = new Map<string, number>();

  look(input: Input, effects: readonly Effect[]): void {
    if (input.type === 'receive') this.#add(`messagesReceived ${input.message.type}`);
    else if (input.type === 'entries-loaded') this.#add('entriesLoaded', input.entries?.length ?? 0);
    else if (input.type === 'snapshot-taken') this.#add('snapshotsTaken');
    for (const effect of effects) {
      const name = COUNTED[effect.type];
      if (name !== undefined) this.#add(name);
      if (effect.type === 'send') this.#add(`messagesSent ${effect.message.type}`);
      else if (effect.type === 'ignored') this.#add(`ignored ${effect.reason}`);
      else if (effect.type === 'apply') this.#add('entriesCommitted', effect.entries.length);
      else if (effect.type === 'persist') this.#written(input, effect);
      else if (effect.type === 'role' && effect.role === 'candidate') this.#add('campaigns');
      else if (effect.type === 'role' && effect.role === 'leader') this.#add('electionsWon');
    }
  }

  /**
   * Do not call this while the node is sending a snapshot, because the node counts a sent snapshot slightly later than
   * the step that sends it.
   */
  compare(id: string, { snapshotsSent: _sent, snapshotsFailed: _failed, ...metrics }: NodeMetrics): void {
    const shown = new Map<string, unknown>();
    for (const [name, value] of Object.entries(metrics)) {
      if (typeof value === 'object')
        for (const [part, count] of Object.entries(value)) shown.set(`${name} ${part}`, count);
      else if (!GAUGES.test(name)) shown.set(name, value);
    }
    for (const name of new Set([...shown.keys(), ...this.#counts.keys()])) {
      const counted = this.#counts.get(name) ?? 0;
      assertAudit(
        shown.get(name) === counted,
        'metrics-true',
        () => `${id} shows ${String(shown.get(name))} as ${name}, instead of ${counted}`,
      );
    }
  }

  #written(input: Input, { entries }: Effect & { readonly type: 'persist' }): void {
    this.#add('entriesWritten', entries.length);
    const type = input.type === 'receive' ? input.message.type : input.type;
    if (type !== 'propose' && type !== 'propose-request') return;
    this.#add('proposed', entries.length);
    for (const { data } of entries) this.#add('proposedBytes', data.length);
  }

  #add(name: string, count = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
  }
}
