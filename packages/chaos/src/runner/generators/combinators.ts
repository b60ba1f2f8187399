import { ChaosError } from '../../errors.ts';
import { expectAmount, expectArgument, expectCount, expectGenerators } from './arguments.ts';
import {
  isWait,
  startGenerator,
  type OperationGenerator,
  type StatefulGenerator,
  type Wait,
} from './generator.ts';
import { mix } from './mix.ts';

/** Picks one of the generators for each operation, by their weights (default: equal). Ends when all have ended. */
export function mixOf(
  generators: readonly OperationGenerator[],
  weights?: readonly number[],
): StatefulGenerator {
  expectArgument(
    'mix',
    Array.isArray(generators) && generators.length > 0,
    'a list of generators',
    generators,
  );
  expectGenerators('mix', ...generators);
  const areWeights =
    weights === undefined || (Array.isArray(weights) && weights.length === generators.length);
  expectArgument('mix', areWeights, 'a list with one weight for each generator', weights);
  for (const weight of weights ?? []) expectAmount('mix', weight);
  return {
    start(setting) {
      const choices = generators
        .map((generator, at) => ({ weight: weights?.[at] ?? 1, choice: startGenerator(generator, setting) }))
        .filter(({ weight }) => weight > 0);
      const unended = new Map(setting.processes.map((process) => [process, choices]));
      return {
        next(context) {
          let wait: Wait | null = null;
          let untried = unended.get(context.process) ?? [];
          while (untried.length > 0) {
            const source = mix(untried, context.random);
            const next = source.next(context);
            if (next !== null && !isWait(next)) return next;
            const others = (all = choices): typeof choices => all.filter(({ choice }) => choice !== source);
            if (next === null) unended.set(context.process, others(unended.get(context.process)));
            else if (wait === null || next.waitMs < wait.waitMs) wait = next;
            untried = others(untried);
          }
          return wait;
        },
        observe: (operation) => choices.forEach(({ choice }) => choice.observe(operation)),
      };
    },
  };
}

/** Leaves random gaps between operations, `meanMs` on average, counted over all its processes together. */
export function stagger(meanMs: number, generator: OperationGenerator): StatefulGenerator {
  expectAmount('stagger', meanMs);
  expectGenerators('stagger', generator);
  return {
    start(setting) {
      const source = startGenerator(generator, setting);
      let due = 0;
      return {
        ...source,
        next(context) {
          const { timeMs, random } = context;
          // The random part keeps the process that asked first from getting every operation.
          if (timeMs < due) return { waitMs: due - timeMs + random.fraction() * Math.min(meanMs / 10, 10) };
          const next = source.next(context);
          if (next !== null && !isWait(next)) due = timeMs + random.fraction() * 2 * meanMs;
          return next;
        },
      };
    },
  };
}

/** Ends after `count` operations, counted over all its processes together. */
export function limit(count: number, generator: OperationGenerator): StatefulGenerator {
  expectCount('limit', count, 0);
  expectGenerators('limit', generator);
  return {
    start(setting) {
      const source = startGenerator(generator, setting);
      let left = count;
      return {
        ...source,
        next(context) {
          const next = left > 0 ? source.next(context) : null;
          if (next !== null && !isWait(next)) left--;
          return next;
        },
      };
    },
  };
}

/** Ends `milliseconds` after it was first asked for an operation. */
export function timeLimit(milliseconds: number, generator: OperationGenerator): StatefulGenerator {
  expectAmount('timeLimit', milliseconds);
  expectGenerators('timeLimit', generator);
  return {
    start(setting) {
      const source = startGenerator(generator, setting);
      let end: number | undefined;
      return {
        ...source,
        next(context) {
          end ??= context.timeMs + milliseconds;
          const leftMs = end - context.timeMs;
          const next = leftMs > 0 ? source.next(context) : null;
          return next !== null && isWait(next) ? { waitMs: Math.min(next.waitMs, leftMs) } : next;
        },
      };
    },
  };
}

/** Gives no operation, and ends after `milliseconds`: a pause between phases. */
export function sleep(milliseconds: number): StatefulGenerator {
  expectAmount('sleep', milliseconds);
  return timeLimit(milliseconds, () => ({ waitMs: milliseconds }));
}

/** Ends once one of its operations is `ok`. */
export function untilOk(generator: OperationGenerator): StatefulGenerator {
  expectGenerators('untilOk', generator);
  return {
    start(setting) {
      const source = startGenerator(generator, setting);
      const pending = new Set<number>();
      let isDone = false;
      return {
        next(context) {
          const next = isDone ? null : source.next(context);
          if (next !== null && !isWait(next)) pending.add(context.process);
          return next;
        },
        observe(operation) {
          if (pending.delete(operation.process) && operation.type === 'ok') isDone = true;
          source.observe(operation);
        },
      };
    },
  };
}

/** Gives the first `count` processes to one generator, and the others to `rest`. */
export function reserve(
  count: number,
  generator: OperationGenerator,
  rest: OperationGenerator,
): StatefulGenerator {
  expectCount('reserve', count, 1);
  expectGenerators('reserve', generator, rest);
  return {
    start(setting) {
      const { processes } = setting;
      if (processes.length <= count)
        throw new ChaosError(
          'bad_test',
          `gen.reserve(${count}) leaves none of ${processes.length} processes for the rest; raise the concurrency`,
        );
      const reserved = processes.slice(0, count);
      const first = startGenerator(generator, { ...setting, processes: reserved });
      const second = startGenerator(rest, { ...setting, processes: processes.slice(count) });
      return {
        next: (context) => (reserved.includes(context.process) ? first : second).next(context),
        observe: (operation) => [first, second].forEach((source) => source.observe(operation)),
      };
    },
  };
}

/** Gives each process its own copy of the generator. */
export function eachProcess(generator: OperationGenerator): StatefulGenerator {
  expectGenerators('eachProcess', generator);
  return {
    start(setting) {
      const sources = new Map(
        setting.processes.map((one) => [one, startGenerator(generator, { ...setting, processes: [one] })]),
      );
      return {
        next: (context) => sources.get(context.process)?.next(context) ?? null,
        observe: (operation) => sources.forEach((source) => source.observe(operation)),
      };
    },
  };
}
