import type { CheckerResult } from '../checkers/checker.ts';
import { Findings } from '../checkers/findings.ts';
import type { OperationEvent } from '../history/event.ts';
import type { Json } from '../history/operation.ts';

const MAX_SHOWN = 80;

interface Answer {
  readonly index: number;
  readonly node: string;
  readonly value: Json;
}

/**
 * Converts an answer to a text that does not depend on the order of its elements and fields, since nodes may order them
 * differently.
 */
export function canonical(value: Json): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const parts = Array.isArray(value)
    ? (value as readonly Json[]).map(canonical)
    : Object.entries(value).map(([name, field]) => `${JSON.stringify(name)}:${canonical(field)}`);
  return `[${parts.sort().join()}]`;
}

/** The rule `convergence`: in the last comparison before a final read, all nodes that answer give the same answer. */
export class Comparison {
  readonly #findings = new Findings();
  /** By read: the answers of its last comparison. */
  readonly #answers = new Map<string, Answer[]>();
  readonly #reported = new Set<string>();
  readonly #asked = new Set<string>();
  readonly #answered = new Set<string>();
  /** For each node, why it did not answer in the last comparison of a read. */
  readonly #silent = new Map<string, string>();
  #unknownReason: string | undefined;

  /** The nodes that were asked, and those of them that answered. */
  get nodes(): { readonly asked: string[]; readonly answered: string[] } {
    return { asked: [...this.#asked].sort(), answered: [...this.#answered].sort() };
  }

  /** `isBuiltIn`: whether the answer is known to hold nothing but the data. */
  add(invocation: OperationEvent, { type, value, error }: OperationEvent, isBuiltIn: boolean): void {
    const { index, node = '', f, key, comparison } = invocation;
    this.#asked.add(node);
    if (type === 'ok') this.#answered.add(node);
    if (comparison !== 'last') return;
    if (type !== 'ok') return void this.#silent.set(node, error ?? type);
    const id = JSON.stringify([f, key, invocation.value]);
    const before = this.#answers.get(id) ?? [];
    const others = before.some((other) => other.node === node) ? [] : before;
    const answer = { index, node, value };
    this.#answers.set(id, [...others, answer]);
    const other = others.find((one) => canonical(one.value) !== canonical(value));
    if (other === undefined || this.#reported.has(id)) return;
    this.#reported.add(id);
    const sentence = `the nodes never agreed on ${key === '' ? `the final ${f}` : key}: ${describeDifference(other, answer)}`;
    if (isBuiltIn || [value, other.value].flat().every((part) => typeof part !== 'object' || part === null))
      this.#findings.violation('diverged', {
        sentence: `${sentence}.`,
        ...(key === '' ? {} : { key }),
        operations: [other.index, index].sort((a, b) => a - b),
      });
    else
      this.#unknownReason ??= `${sentence}; if the answers contain node-specific details, remove those details in the workload's \`results\`, or waive convergence`;
  }

  /** `readers`: the nodes that must answer. */
  result(readers: readonly string[]): CheckerResult {
    const silent = readers.find((node) => this.#silent.has(node));
    const unread = `${silent} served reads before the faults, but did not answer every final read: ${this.#silent.get(silent ?? '')}; see its log, or waive convergence`;
    this.#findings.count('nodes', this.#answered.size - this.#findings.count('nodes', 0));
    return this.#findings.result(this.#unknownReason ?? (silent === undefined ? undefined : unread));
  }
}

function describeDifference(a: Answer, b: Answer): string {
  if (!Array.isArray(a.value) || !Array.isArray(b.value))
    return `${a.node} has ${show([a.value])}, and ${b.node} has ${show([b.value])}`;
  const lacks = (one: Answer, other: Answer): string[] => {
    const held = new Set((one.value as readonly Json[]).map(canonical));
    const missing = (other.value as readonly Json[]).filter((element) => !held.has(canonical(element)));
    return missing.length === 0 ? [] : [`${one.node} lacks ${show(missing)}, which ${other.node} has`];
  };
  return [...lacks(a, b), ...lacks(b, a)].join('; ') || `${a.node} or ${b.node} has an element twice`;
}

function show(values: readonly Json[]): string {
  const text = values.map((value) => JSON.stringify(value)).join(', ');
  return text.length > MAX_SHOWN ? `${text.slice(0, MAX_SHOWN)}…` : text;
}
