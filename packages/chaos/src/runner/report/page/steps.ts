import { describeStep, MOST_STEPS, withRest, type TransactionStep } from '@seaworthy/porcupine/page';
import type { Operation } from './model.ts';

type Parts = Pick<Operation, 'outcome' | 'value' | 'result'>;

/**
 * The steps of a transaction, including the values that it read if its outcome is `ok`. Undefined for any other
 * operation.
 */
export function stepsOf({ outcome, value, result }: Parts): readonly TransactionStep[] | undefined {
  if (!isSteps(value)) return undefined;
  return outcome === 'ok' && isSteps(result) ? result : value;
}

/** The first steps of a transaction in words; undefined for any other operation. */
export function describeSteps(operation: Parts): readonly string[] | undefined {
  const steps = stepsOf(operation);
  if (steps === undefined) return undefined;
  const options = { isOk: operation.outcome === 'ok' };
  return withRest(
    steps.slice(0, MOST_STEPS).map((step) => describeStep(step, options)),
    steps.length,
  );
}

/** The keys that the argument of an operation names, if it is a transaction. */
export function keysOfSteps(value: Operation['value']): string[] {
  return isSteps(value) ? value.map(([, key]) => (typeof key === 'string' ? key : JSON.stringify(key))) : [];
}

function isSteps<T>(value: T): value is T & readonly TransactionStep[] {
  return Array.isArray(value) && value.length > 0 && value.every(isStep);
}

function isStep(step: unknown): boolean {
  if (!Array.isArray(step)) return false;
  return step[0] === 'r'
    ? step.length === 2 || step.length === 3
    : (step[0] === 'w' || step[0] === 'append') && step.length === 3;
}
