// Reads the exports of an entry point from its sources. Parsing is much faster than type checking, and is sufficient
// because `verbatimModuleSyntax` requires every export of a type to be marked as such.
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import ts from 'typescript';

export interface Export {
  readonly name: string;
  /** False for a type, which does not exist at run time. */
  readonly isValue: boolean;
}

export const PACKAGES = fileURLToPath(new URL('../../../packages', import.meta.url));

/** The source files of the entry points of a package, by their specifiers. */
export function entryPointsOf(name: string): Map<string, string> {
  const { exports } = JSON.parse(readFileSync(join(PACKAGES, name, 'package.json'), 'utf8')) as {
    exports: Record<string, string | Record<string, string>>;
  };
  const entryPoints = new Map<string, string>();
  for (const [path, target] of Object.entries(exports)) {
    const source = typeof target === 'string' ? undefined : target['@seaworthy/source'];
    if (source !== undefined)
      entryPoints.set(`@seaworthy/${name}${path.slice(1)}`, join(PACKAGES, name, source));
  }
  return entryPoints;
}

/** The entry points for users. The others serve Seaworthy's own packages, and promise nothing. */
export function publicEntryPointsOf(name: string): Map<string, string> {
  return new Map([...entryPointsOf(name)].filter(([, file]) => !isInternal(file)));
}

/** Whether the opening comment of an entry point marks all of it as internal. */
function isInternal(entryPoint: string): boolean {
  const [comment = ''] = readFileSync(entryPoint, 'utf8').split('*/');
  return comment.includes('@packageDocumentation') && comment.includes('@internal');
}

const exportsByFile = new Map<string, readonly Export[]>();

/** The exports of a file, sorted by name. */
export function readExports(file: string): readonly Export[] {
  const known = exportsByFile.get(file);
  if (known !== undefined) return known;
  const { statements } = ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
  const byName = new Map<string, Export>();
  // A name may be declared several times: as a value and as a type, or with overloads.
  for (const { name, isValue } of statements.flatMap((statement) => exportsOf(statement, file))) {
    byName.set(name, { name, isValue: isValue || byName.get(name)?.isValue === true });
  }
  const sorted = [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  exportsByFile.set(file, sorted);
  return sorted;
}

function exportsOf(statement: ts.Statement, file: string): readonly Export[] {
  if (ts.isExportDeclaration(statement)) return reExportsOf(statement, file);
  const modifiers = ts.canHaveModifiers(statement) ? ts.getModifiers(statement) : undefined;
  if (modifiers?.[0]?.kind !== ts.SyntaxKind.ExportKeyword) return [];
  const isValue = !ts.isInterfaceDeclaration(statement) && !ts.isTypeAliasDeclaration(statement);
  const declarations = ts.isVariableStatement(statement)
    ? statement.declarationList.declarations
    : [statement as ts.DeclarationStatement];
  return declarations.map(({ name }) => ({ name: name?.getText() ?? 'default', isValue }));
}

function reExportsOf(statement: ts.ExportDeclaration, file: string): readonly Export[] {
  const { exportClause, moduleSpecifier, isTypeOnly } = statement;
  if (exportClause === undefined) {
    const originals = moduleSpecifier === undefined ? [] : readExports(resolve(moduleSpecifier, file));
    return originals.map(({ name, isValue }) => ({ name, isValue: isValue && !isTypeOnly }));
  }
  if (ts.isNamespaceExport(exportClause)) return [{ name: exportClause.name.text, isValue: !isTypeOnly }];
  return exportClause.elements.map((element) => ({
    name: element.name.text,
    isValue: !isTypeOnly && !element.isTypeOnly,
  }));
}

function resolve(literal: ts.Expression, importer: string): string {
  const specifier = literal.getText().slice(1, -1);
  if (specifier.startsWith('.')) return join(dirname(importer), specifier);
  const file = entryPointsOf(specifier.split('/')[1] ?? '').get(specifier);
  if (file === undefined) throw new Error(`${importer} exports from ${specifier}, which is no entry point`);
  return file;
}
