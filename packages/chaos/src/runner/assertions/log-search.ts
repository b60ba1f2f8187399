import { setImmediate } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';

import { messageOf } from '../../errors.ts';
import { definedOf } from '../../util/defined-of.ts';
import { quote } from '../../util/quote.ts';
import { withoutClockErrors } from '../environment/controls/clock/clock-errors.ts';
import { isEmptiedLine } from '../environment/emptied.ts';
import { LineReader, type Line } from '../environment/logs/line-reader.ts';
import { readIncomplete } from '../environment/logs/log-ends.ts';
import type { LogPatterns } from '../environment/logs/log-patterns.ts';
import type { NoteRecord } from '../history/event.ts';
import type { AssertionCoverage } from '../history/run-notes.ts';
import { FirstFailures, type FailedAssertion } from './findings.ts';

/** A quote is short, so it begins at most this far before the match. */
const LEAD_CHARACTERS = 120;
const KEPT_CHARACTERS = 1000;

interface Pattern {
  readonly name: string;
  /** The position of the match in the line, or -1. */
  find(line: string): number;
}

export interface LogSource {
  /** Nodes may be added during a run. */
  nodes(): readonly string[];
  logFile(node: string): string;
  /** Output before this offset is from a start that was given up, because the node did not work with its clock. */
  logStart?(node: string): number | undefined;
  /** When the byte at this offset of the node's log arrived, if that is known. */
  timeOf(node: string, offset: number): number | undefined;
}

/** Searches the nodes' logs for the patterns of a system. Each search continues where the previous one ended. */
export class LogSearch {
  /** Identifies the patterns. */
  readonly declared: readonly string[];
  readonly #never: readonly Pattern[];
  readonly #unseen: Set<Pattern>;
  readonly #expected: number;
  readonly #source: LogSource;
  readonly #failures: FirstFailures;
  readonly #readers = new Map<string, LineReader>();
  /** By node: why its log may lack lines. */
  readonly #losses = new Map<string, string>();
  /** By node: the lines of the starts that were given up. */
  readonly #givenUp = new Map<string, string[]>();

  constructor(patterns: LogPatterns, source: LogSource, onFailure: (failure: FailedAssertion) => void) {
    const { never = [], sometimes = [] } = patterns;
    this.#never = never.map(compile);
    this.#unseen = new Set(sometimes.map(compile));
    this.#expected = sometimes.length;
    this.#source = source;
    this.#failures = new FirstFailures(onFailure);
    this.declared = [
      ...this.#never.map(({ name }) => `never ${name}`),
      ...[...this.#unseen].map(({ name }) => `sometimes ${name}`),
    ];
  }

  /** Reads what the logs have gained. A log that cannot be read is reported by {@link finish}. */
  async advance(): Promise<void> {
    for (const node of this.#source.nodes()) await this.#read(node).catch(() => undefined);
  }

  /** Reads the rest of the logs, which must be complete. */
  async finish(): Promise<AssertionCoverage> {
    for (const node of new Set([...this.#readers.keys(), ...this.#source.nodes()])) {
      await this.#read(node).catch((error: unknown) => this.#losses.set(node, messageOf(error)));
      this.#readers.get(node)?.end();
    }
    const losses = [...this.#losses].map(([node, why]) => `the log of ${node} may lack lines (${why})`);
    return {
      declared: this.declared,
      met: this.#expected - this.#unseen.size,
      unmet: [...this.#unseen].map(({ name }) => `no node logged ${name}`),
      // A lost line can hide only a violation. An expected line that is lost is listed as untested.
      losses: this.#never.length > 0 ? [...losses, ...this.#doubts()] : [],
    };
  }

  /**
   * A forbidden line from a start that was given up may be the clock's doing, so it proves no violation. But a later start
   * may never repeat it, so only a known error of the clock can be dismissed.
   */
  #doubts(): string[] {
    return [...this.#givenUp].flatMap(([node, all]) => {
      const lines = withoutClockErrors(all.join('\n')).split('\n');
      return this.#never.flatMap((pattern) => {
        const line = lines.find((one) => one !== '' && pattern.find(one) >= 0);
        if (line === undefined) return [];
        return `${node} logged ${quote(line)}, which matches ${pattern.name}, in a start that the runner gave up because the node did not work with its clock (test without clock faults to judge that line)`;
      });
    });
  }

  async #read(node: string): Promise<void> {
    const reader = this.#readers.getOrInsertComputed(
      node,
      () => new LineReader((line) => this.#match(node, line)),
    );
    const next = (): number => reader.read(this.#source.logFile(node));
    // Stop if the node writes as fast as this reads, so that the other logs get their turn.
    for (let before = Infinity, left = next(); left > 0 && left < before; left = next()) {
      before = left;
      await setImmediate();
    }
    if (reader.wasTruncated)
      this.#losses.set(node, 'the node truncated it; open /dev/stdout and /dev/stderr for appending');
  }

  #match(node: string, { text, offset }: Line): void {
    const plain = text.includes('\u001B') ? stripVTControlCharacters(text) : text;
    const line = plain.endsWith('\r') ? plain.slice(0, -1) : plain;
    const loss = readIncomplete(line);
    if (loss !== undefined) return void this.#losses.set(node, loss);
    if (isEmptiedLine(line)) return;
    if (offset < (this.#source.logStart?.(node) ?? 0))
      return void this.#givenUp.getOrInsert(node, []).push(line);
    for (const pattern of this.#unseen) if (pattern.find(line) >= 0) this.#unseen.delete(pattern);
    for (const pattern of this.#never) {
      const position = pattern.find(line);
      if (position < 0) continue;
      const describe = (): Omit<NoteRecord, 'kind'> => {
        const shown = position > LEAD_CHARACTERS ? `…${line.slice(position - LEAD_CHARACTERS)}` : line;
        return {
          description: `${node} logged ${quote(shown)}, which matches ${pattern.name}`,
          log: [line.length > KEPT_CHARACTERS ? shown.slice(0, KEPT_CHARACTERS) : line],
          ...definedOf({ at: this.#source.timeOf(node, offset) }),
        };
      };
      // Lines that differ only in their numbers, such as times and ids, report the same error.
      const variant = line.slice(position, position + KEPT_CHARACTERS).replaceAll(/\d+/g, '0');
      this.#failures.add(node, pattern.name, describe, variant);
    }
  }
}

function compile(given: string | RegExp): Pattern {
  if (typeof given === 'string') return { name: `\`${given}\``, find: (line) => line.indexOf(given) };
  // With `y` the pattern would match only at the start of a line. `search` already ignores `g`.
  const pattern = new RegExp(given.source, given.flags.replace('y', ''));
  return { name: String(given), find: (line) => line.search(pattern) };
}
