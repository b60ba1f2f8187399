import { TestProcess } from '@seaworthy/test-support';

/** Runs a command of the server as a process. The process inherits no environment variable except `PATH`. */
export class ServerProcess extends TestProcess {
  constructor(file: string, args: readonly string[], env: Record<string, string> = {}, uid?: number) {
    super(process.execPath, [file, ...args], {
      env: { PATH: process.env['PATH'] ?? '', ...env },
      ...(uid === undefined ? {} : { uid }),
    });
  }

  /** The JSON log records so far. */
  get records(): Record<string, unknown>[] {
    return this.lines
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line) as Record<string, unknown>);
  }

  /** Waits for the first log record with this message. */
  logged(message: string): Promise<Record<string, unknown>> {
    return this.until(`the log message "${message}"`, ({ records }) =>
      records.find(({ msg }) => msg === message),
    );
  }
}
