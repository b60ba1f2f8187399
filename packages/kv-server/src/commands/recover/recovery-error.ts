/** Why nothing can be recovered, in a sentence that names the way out, and the exit code that goes with it. */
export class RecoveryError extends Error {
  override readonly name = 'Refusal';
  readonly exitCode: number;

  constructor(exitCode: number, message: string) {
    super(message);
    this.exitCode = exitCode;
  }
}
