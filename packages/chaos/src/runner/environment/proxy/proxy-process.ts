import { ChaosError } from '../../../errors.ts';
import { keepAliveUntil } from '../../../util/keep-alive.ts';
import { nodeProgram } from '../local/namespaces/namespace-holder.ts';
import { Child } from '../process/child.ts';
import type { ProxyCalls, ProxyRequest, ProxyResponse } from './proxy-program.ts';

/** The runner's side of `proxy-program.ts`. */
export class ProxyProcess {
  readonly #child = new Child(nodeProgram('./proxy-program', import.meta.url), {
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    env: { ...process.env, NODE_OPTIONS: '' },
  }).unref();
  readonly #pending = new Map<number, (response: Omit<ProxyResponse, 'id'>) => void>();
  readonly #subject: string;
  #count = 0;
  #endReason: string | undefined;

  /** `subject` names the process in errors. */
  constructor(subject: string) {
    this.#subject = subject;
    this.#child.process.on('message', (response: ProxyResponse) =>
      this.#pending.get(response.id)?.(response),
    );
    void this.#child.ended.then((end) => {
      const error = (this.#endReason = this.#child.explain(end));
      for (const settle of this.#pending.values()) settle({ error });
    });
  }

  /** Fails with `environment_failed`. */
  async call<Method extends keyof ProxyCalls>(
    method: Method,
    ...args: Parameters<ProxyCalls[Method]>
  ): Promise<Awaited<ReturnType<ProxyCalls[Method]>>> {
    const request: ProxyRequest = { id: ++this.#count, method, args };
    const response = new Promise<Omit<ProxyResponse, 'id'>>((resolve) => {
      if (this.#endReason !== undefined) return resolve({ error: this.#endReason });
      this.#pending.set(request.id, resolve);
      // A failure to send is ignored here, because the request then fails when the process exits.
      this.#child.process.send(request, () => undefined);
    });
    const { result, error } = await keepAliveUntil(response);
    this.#pending.delete(request.id);
    if (error !== undefined) throw new ChaosError('environment_failed', `${this.#subject}: ${error}`);
    return result as Awaited<ReturnType<ProxyCalls[Method]>>;
  }

  async stop(): Promise<void> {
    this.#child.kill();
    await keepAliveUntil(this.#child.ended);
  }
}
