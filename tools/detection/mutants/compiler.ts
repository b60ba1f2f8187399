import { dirname, join } from 'node:path';

import ts from 'typescript';

/** Type-checks mutants, one file at a time. */
export class Compiler {
  readonly #packages: string;
  readonly #options: ts.CompilerOptions;
  readonly #host: ts.CompilerHost;
  readonly #files = new Map<string, ts.SourceFile | undefined>();
  /**
   * The errors of unmodified files: this program sees private members of other packages, which their
   * declarations hide.
   */
  readonly #known = new Map<string, ReadonlySet<string>>();
  #changed: { readonly path: string; readonly text: string } | null = null;
  #program: ts.Program | undefined;

  /** `packages` is the directory of all packages. */
  constructor(packages: string) {
    const root = dirname(packages);
    const { config } = ts.readConfigFile(join(root, 'tsconfig.base.json'), (path) =>
      ts.sys.readFile(path),
    ) as {
      config: { compilerOptions: object };
    };
    const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, root);
    this.#packages = packages;
    this.#options = {
      ...options,
      composite: false,
      noEmit: true,
      // The sources of other packages stand for what is built from them.
      customConditions: ['@seaworthy/source'],
      // A mutant that removes a statement may leave a variable unused.
      noUnusedLocals: false,
      noUnusedParameters: false,
    };
    const host = ts.createCompilerHost(this.#options, true);
    this.#host = {
      ...host,
      getCurrentDirectory: () => root,
      getSourceFile: (path, version) => {
        if (path === this.#changed?.path) return ts.createSourceFile(path, this.#changed.text, version, true);
        if (!this.#files.has(path)) this.#files.set(path, host.getSourceFile(path, version));
        return this.#files.get(path);
      },
    };
  }

  /**
   * The first new compiler error if `file`, below the packages, is replaced by `text`; null if there is none.
   */
  refuses(file: string, text: string): string | null {
    const path = join(this.#packages, ...file.split('/'));
    const known = this.#known.get(path) ?? new Set(this.#check(path));
    this.#known.set(path, known);
    this.#changed = { path, text };
    try {
      return this.#check(path).find((error) => !known.has(error)) ?? null;
    } finally {
      this.#changed = null;
    }
  }

  #check(path: string): readonly string[] {
    this.#program = ts.createProgram([path], this.#options, this.#host, this.#program);
    const file = this.#program.getSourceFile(path);
    return [
      ...this.#program.getSyntacticDiagnostics(file),
      ...this.#program.getSemanticDiagnostics(file),
    ].map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, ' '));
  }
}
