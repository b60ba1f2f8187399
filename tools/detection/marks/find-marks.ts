import ts from 'typescript';

import type { Source } from '../mutants/sources.ts';
import { onlyAffectsMessages } from '../mutants/words.ts';

/** A point in the code that a run reaches or not. */
export interface Mark {
  /** `then` and `else`: a condition held, or did not. `boundary`: the operands of `<`, `<=`, `>` or `>=` were equal. */
  readonly kind: 'statement' | 'function' | 'case' | 'catch' | 'then' | 'else' | 'boundary';
  /** Below `packages/`. */
  readonly file: string;
  readonly line: number;
  /** Where the statement or expression begins that has the mark. */
  readonly at: number;
  /** The code that has no effect in a run that does not reach the mark. */
  readonly start: number;
  readonly end: number;
}

/** The marks of some sources, numbered by their positions, and each source with the calls of `probes.ts` in it. */
export interface Instrumented {
  readonly marks: readonly Mark[];
  readonly texts: ReadonlyMap<string, string>;
}

const COMPARISONS: ReadonlySet<ts.SyntaxKind> = new Set([
  ts.SyntaxKind.LessThanToken,
  ts.SyntaxKind.LessThanEqualsToken,
  ts.SyntaxKind.GreaterThanToken,
  ts.SyntaxKind.GreaterThanEqualsToken,
]);

export function findMarks(sources: readonly Source[]): Instrumented {
  const marks: Mark[] = [];
  const texts = new Map(sources.map((source) => [source.file, new Instrumenter(source, marks).text()]));
  return { marks, texts };
}

class Instrumenter {
  readonly #tree: ts.SourceFile;
  readonly #marks: Mark[];
  /** What comes before and after a node. */
  readonly #around = new Map<ts.Node, readonly [before: string, after: string]>();

  constructor({ file, text }: Source, marks: Mark[]) {
    this.#tree = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
    this.#marks = marks;
  }

  text(): string {
    return this.#print(this.#tree);
  }

  #print(node: ts.Node): string {
    this.#mark(node);
    const { text } = this.#tree;
    let at = node.getStart();
    let printed = '';
    ts.forEachChild(node, (child) => {
      printed += text.slice(at, child.getStart()) + this.#print(child);
      at = child.getEnd();
    });
    const [before, after] = this.#around.get(node) ?? ['', ''];
    return before + printed + text.slice(at, node.getEnd()) + after;
  }

  #mark(node: ts.Node): void {
    if (ts.isIfStatement(node)) this.#branch(node, node.expression, node.thenStatement, node.elseStatement);
    else if (ts.isConditionalExpression(node) && !onlyAffectsMessages(node))
      this.#branch(node, node.condition, node.whenTrue, node.whenFalse);
    else if (ts.isBinaryExpression(node) && COMPARISONS.has(node.operatorToken.kind)) {
      const mark = this.#add('boundary', node, node.operatorToken);
      this.#wrap(node.left, `__left(${mark}, `, ')');
      this.#wrap(node.right, `__right(${mark}, `, ')');
    } else if (ts.isArrowFunction(node) && !ts.isBlock(node.body))
      this.#wrap(node.body, `(__reach(${this.#add('function', node, node.body)}), `, ')');
    else if (ts.isBlock(node) || ts.isCaseOrDefaultClause(node))
      for (const [position, statement] of node.statements.entries()) {
        const kind = position === 0 ? kindOf(node) : 'statement';
        const mark = this.#add(kind, statement, kind === 'case' ? node : statement);
        this.#wrap(statement, `__reach(${mark}); `, '');
      }
  }

  #branch(node: ts.Node, condition: ts.Expression, then: ts.Node, otherwise: ts.Node | undefined): void {
    this.#wrap(condition, `__branch(${this.#add('then', node, then)}, `, ')');
    this.#add('else', node, otherwise);
  }

  #wrap(node: ts.Node, before: string, after: string): void {
    this.#around.set(node, [before, after]);
  }

  #add(kind: Mark['kind'], node: ts.Node, governed: ts.Node | undefined): number {
    const at = node.getStart();
    const line = this.#tree.getLineAndCharacterOfPosition(at).line + 1;
    const [start, end] = governed === undefined ? [at, at] : [governed.getStart(), governed.getEnd()];
    return this.#marks.push({ kind, file: this.#tree.fileName, line, at, start, end }) - 1;
  }
}

/** The kind of the mark at the first statement of a block. */
function kindOf(block: ts.Node): Mark['kind'] {
  if (ts.isCaseOrDefaultClause(block)) return 'case';
  if (ts.isCatchClause(block.parent)) return 'catch';
  return ts.isFunctionLike(block.parent) ? 'function' : 'statement';
}
