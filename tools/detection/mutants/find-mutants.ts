import ts from 'typescript';

import { nameChanges, type Change, type Mutant } from './mutant.ts';
import { editsOf } from './rules.ts';
import type { Source } from './sources.ts';
import { onlyAffectsMessages } from './words.ts';

/** Everything that the rules can change in a source, in the order of the text. */
export function findMutants(source: Source): readonly Mutant[] {
  const tree = ts.createSourceFile(source.file, source.text, ts.ScriptTarget.Latest, true);
  const changes: Change[] = [];
  const visit = (node: ts.Node): void => {
    const edits = editsOf(node);
    if (edits.length > 0 && !onlyAffectsMessages(node)) {
      const place = locationOf(node);
      for (const edit of edits) changes.push({ ...edit, place });
    }
    ts.forEachChild(node, visit);
  };
  visit(tree);
  return nameChanges(source, changes);
}

/** The names of the class and the method, or of the function, that a node belongs to. */
function locationOf(node: ts.Node): string {
  const names: string[] = [];
  for (let outer = node; !ts.isSourceFile(outer); outer = outer.parent) {
    if (ts.isConstructorDeclaration(outer)) names.unshift('constructor');
    else if (ts.isFunctionDeclaration(outer) || ts.isClassElement(outer) || ts.isClassDeclaration(outer))
      names.unshift(outer.name?.getText() ?? '');
    else if (ts.isVariableStatement(outer) && ts.isSourceFile(outer.parent))
      names.unshift(outer.declarationList.declarations.map(({ name }) => name.getText()).join());
  }
  return names.join('.');
}
