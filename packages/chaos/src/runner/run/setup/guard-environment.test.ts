import { describe, expect, it } from 'vitest';

import type { Environment } from '../../environment/environment.ts';
import { CallGuard } from './call-guard.ts';
import { guardEnvironment } from './guard-environment.ts';

const never = (): Promise<never> => new Promise(() => undefined);

function guarded<Own extends object>(own: Own): { environment: Environment & Own; guard: CallGuard } {
  const guard = new CallGuard();
  const environment = guardEnvironment(own as Environment, guard, 600_000) as Environment & Own;
  return { environment, guard };
}

describe('a guarded environment', () => {
  it('gives up on calls to the system that ignore their abort signal', async () => {
    const { environment, guard } = guarded({
      system: { status: never, look: never, members: { list: never } },
    });
    const { system } = environment as Environment;
    const signal = AbortSignal.abort();
    const calls = [system.status('', signal), system.look?.('', 0, signal), system.members?.list([], signal)];
    const settled = await Promise.allSettled(calls as Promise<unknown>[]);
    expect(settled).toMatchObject(calls.map(() => ({ reason: { code: 'no_answer' } })));
    expect(guard.problems).toEqual(
      ['status', 'look', 'members.list'].map(
        (name) => `system.${name}() did not return after its signal was aborted`,
      ),
    );
  });

  it('treats a status call that hangs for one node as a node that does not answer', async () => {
    const status = (url: string): Promise<object> =>
      url === 'paused' ? never() : Promise.resolve({ role: 'leader', term: '3' });
    const { environment, guard } = guarded({ system: { status } });
    const { system } = environment as Environment;
    await expect(system.status('paused', AbortSignal.abort())).rejects.toThrow('did not return');
    expect(await system.status('up', new AbortController().signal)).toEqual({ role: 'leader', term: 3 });
    expect(guard.problems).toEqual([]);
  });

  it('turns a throw into a rejection', async () => {
    const kill = (): Promise<void> => {
      throw new Error('at once');
    };
    await expect(guarded(Object.freeze({ kill })).environment.kill()).rejects.toThrow('at once');
  });

  it('leaves the additional methods of a custom environment unchanged', () => {
    class Own {
      readonly #zone = 'a';
      zone(): string {
        return this.#zone;
      }
    }
    const { environment } = guarded(new Own());
    expect(environment).toBeInstanceOf(Own);
    expect(environment.zone()).toBe('a');
  });
});
