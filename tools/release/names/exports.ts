import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import ts from 'typescript';

import {
  entryPointsOf,
  PACKAGES,
  publicEntryPointsOf,
  readExports,
} from '../../checks/exports/read-exports.ts';
import type { Names } from './name-list.ts';

/** The public entry points and the programs of each package, and each export with its members. */
export function exportedNames(): Names {
  const packages = readdirSync(PACKAGES);
  const entryPoints = packages.flatMap((name) => [...publicEntryPointsOf(name)]);
  const internal = new Set(packages.flatMap((name) => [...entryPointsOf(name).keys()]));
  for (const [specifier] of entryPoints) internal.delete(specifier);
  const names = new Map(['..', ...packages].map((folder) => manifestNames(folder, internal)));
  // Inherited and mapped members need the type checker, which reads the built declarations much faster than the sources.
  const program = ts.createProgram(
    entryPoints.map(([, source]) => declarationsOf(source)),
    { module: ts.ModuleKind.NodeNext, lib: ['lib.es2023.d.ts'], types: [], strict: true },
  );
  const checker = program.getTypeChecker();
  for (const [specifier, source] of entryPoints) {
    const file = program.getSourceFile(declarationsOf(source));
    const module = file && checker.getSymbolAtLocation(file);
    if (module === undefined) throw new Error(`${specifier} has no declarations: run npm run build`);
    const values = new Set(readExports(source).flatMap(({ name, isValue }) => (isValue ? [name] : [])));
    for (const exported of checker.getExportsOfModule(module)) {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      if (symbol.flags & ts.SymbolFlags.Type)
        names.set(`${specifier} type ${exported.name}`, membersOf(checker.getDeclaredTypeOfSymbol(symbol)));
      if (values.has(exported.name))
        names.set(`${specifier} value ${exported.name}`, membersOf(checker.getTypeOfSymbol(symbol)));
    }
  }
  return names;
}

function manifestNames(folder: string, internal: ReadonlySet<string>): [string, string[]] {
  const { name, exports, bin } = JSON.parse(readFileSync(join(PACKAGES, folder, 'package.json'), 'utf8')) as {
    name: string;
    exports: object;
    bin?: object;
  };
  // The package `seaworthy` offers `@seaworthy/core/testing` as `./core/testing`.
  const prefix = name.startsWith('@') ? name : `@${name}`;
  const paths = Object.keys(exports).filter(
    (path) => !path.endsWith('.css') && !internal.has(`${prefix}${path.slice(1)}`),
  );
  return [`package ${name}`, [...paths, ...Object.keys(bin ?? {})]];
}

function declarationsOf(source: string): string {
  return source.replace(/^(.*[\\/])src([\\/].+)\.ts$/, '$1dist$2.d.ts');
}

/**
 * The properties of a type. For a union, these are the properties of all its variants, and its string literals, such as
 * error codes.
 */
function membersOf(type: ts.Type): string[] {
  if (!type.isUnion())
    return type.getProperties().flatMap((member) => (isPublic(member) ? [member.name] : []));
  return type.types.flatMap((variant) =>
    variant.isStringLiteral() ? [`'${encodeURI(variant.value)}'`] : membersOf(variant),
  );
}

/**
 * Members that come from the language or from dependencies, such as `length`, are not part of our compatibility
 * promise. Nor are those that are private or marked as internal.
 */
function isPublic({ name, declarations = [] }: ts.Symbol): boolean {
  const isHidden = (declaration: ts.Declaration): boolean =>
    declaration.getSourceFile().fileName.includes('/node_modules/') ||
    ts.getJSDocTags(declaration).some(({ tagName }) => tagName.text === 'internal') ||
    (ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.Private) !== 0;
  return /^[a-z][\w-]*$/i.test(name) && name !== 'prototype' && !declarations.some(isHidden);
}
