import { liveCommand } from '../../cli/live-command.ts';

export interface RunningLive {
  readonly url: string;
  stop(): Promise<void>;
}

/** Runs the command `live` in this process, and resolves once it has printed its address. */
export function startLive(nodes: number, port = 0): Promise<RunningLive> {
  const end = new AbortController();
  return new Promise((resolve, reject) => {
    const stop = (): Promise<void> => {
      end.abort();
      return over;
    };
    const print = (text: string): void => {
      const url = /http:\S+/.exec(text)?.[0];
      if (url !== undefined) resolve({ url, stop });
    };
    const over = liveCommand({ nodes, port, rate: 50, env: 'local', signal: end.signal, print });
    over.catch(reject);
  });
}
