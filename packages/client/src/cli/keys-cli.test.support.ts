import { KeysModel } from '../keys/keys-model.test.support.ts';
import { FakeServer } from '../testing/fake-server.test.support.ts';
import { listen } from '../testing/web-socket-server.test.support.ts';
import { runProgram, type Run, type RunOutput } from './run-program.test.support.ts';

/** A fake server that supports all kinds of commands, and a command line that is connected to it. */
export interface KeysCli extends AsyncDisposable {
  readonly model: KeysModel;
  readonly server: FakeServer;
  readonly endpoint: string;
  readonly run: (options: Run) => Promise<RunOutput>;
  readonly cli: (...args: string[]) => Promise<RunOutput>;
  /** The output of a command that must succeed. */
  readonly out: (...args: string[]) => Promise<string>;
}

export async function startKeysCli(): Promise<KeysCli> {
  const model = new KeysModel();
  const server = new FakeServer('n1', model);
  model.serve(server);
  const listening = await listen(server);
  const { endpoint } = listening;
  const run = (options: Run): Promise<RunOutput> => runProgram({ endpoints: endpoint, ...options });
  const cli = (...args: string[]): Promise<RunOutput> => run({ args });
  const out = async (...args: string[]): Promise<string> => {
    const { code, stderr, stdout } = await cli(...args);
    if (code !== 0) throw new Error(`exit code ${code}: ${stderr}`);
    return stdout;
  };
  return {
    model,
    server,
    endpoint,
    run,
    cli,
    out,
    [Symbol.asyncDispose]: () => listening[Symbol.asyncDispose](),
  };
}
