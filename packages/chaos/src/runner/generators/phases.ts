import { expectGenerators } from './arguments.ts';
import { startGenerator, type OperationGenerator, type StatefulGenerator } from './generator.ts';

const BARRIER_POLL_MS = 10;

/** One generator after another. A phase begins once all operations of the one before have completed. */
export function phases(...generators: readonly OperationGenerator[]): StatefulGenerator {
  expectGenerators('phases', ...generators);
  return {
    start(setting) {
      const sources = generators.map((generator) => startGenerator(generator, setting));
      // A process asks only when it has no pending operation. So the phase is over once its generator has ended for
      // every process.
      const ended = new Set<number>();
      return {
        next(context) {
          for (let [source] = sources; source !== undefined; [source] = sources) {
            const next = ended.has(context.process) ? null : source.next(context);
            if (next !== null) return next;
            ended.add(context.process);
            if (sources.length === 1) break;
            if (ended.size < setting.processes.length) return { waitMs: BARRIER_POLL_MS };
            ended.clear();
            sources.shift();
          }
          return null;
        },
        observe: (operation) => sources.forEach((source) => source.observe(operation)),
      };
    },
  };
}
