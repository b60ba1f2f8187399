import { describe, expect, it } from 'vitest';

import { findMutants } from './find-mutants.ts';
import { applyChange, type Mutant } from './mutant.ts';
import type { Source } from './sources.ts';

const source = (text: string): Source => ({ package: 'core', file: 'core/src/raft/a.ts', text });

/** The mutated versions of a function body. */
function changed(body: string): string[] {
  const text = `function f() {${body}}`;
  return findMutants(source(text)).map(
    (mutant) => `${mutant.rule}: ${applyChange(text, mutant).slice('function f() {'.length, -1)}`,
  );
}

describe('what can be changed by rule', () => {
  it.each([
    ['if (a) b = 1; else c = 1;', ['condition: if (!(a)) b = 1; else c = 1;']],
    ['while (!a) a = b();', ['condition: while (a) a = b();']],
    ['for (; a; ) b;', ['condition: for (; !(a); ) b;']],
    ['return a ? 1 : 2;', ['condition: return !(a) ? 1 : 2;']],
    ['return a || b;', ['condition: return a && b;']],
    ['return a && b;', ['condition: return a || b;']],
    ['return a < b;', ['bound: return a <= b;']],
    ['return a >= b;', ['bound: return a > b;']],
    ['return a + 1;', ['bound: return a;']],
    ['return 2 * (a - 1);', ['bound: return 2 * (a);']],
    ['return Math.min(a, b);', ['bound: return Math.max(a, b);']],
    ['a(); /* why */ b.c = 1;', ['order: b.c = 1; /* why */ a();']],
    ['await a(); void b();', ['order: void b(); await a();']],
    ['a++; b = a;', ['order: b = a; a++;']],
    ['a();', ['forgotten: {}']],
    ['if (a) return;', ['condition: if (!(a)) return;', 'forgotten: {}']],
    ['if (a) { b(); throw c; }', ['forgotten: {}']],
    ['switch (a) { case 1: return 2; }', ['forgotten: switch (a) { case 1: break; }']],
  ])('%s', (body, expected) => {
    expect(changed(body)).toEqual(expect.arrayContaining(expected));
  });

  it.each([
    ['constants', 'while (true) {} return a + 2;'],
    ['empty cases', 'switch (a) { case 1: case 2: break; }'],
    ['texts', 'return new Error(`${a ? b : c} is not ready`);'],
    ['choices between texts', "const reason = a < b ? 'too many' : 'too few';"],
    ['log lines', 'onWarning(a || b); if (c) { this.#log(d); }'],
    ['invariants', 'invariant(a > b, c);'],
  ])('leaves %s alone', (_, body) => {
    expect(changed(body)).toEqual([]);
  });

  it.each([
    ['assignments that do not meet', 'this.a = b; this.ab = new C(d);'],
    ['updates of collections', 'this.a.push(b); this.c += b.length;'],
    ['writes to different places', 'bytes.writeUInt8(1, at); writeUint53(bytes, a, at + 1);'],
  ])('does not change the order of %s', (_, body) => {
    expect(changed(body).filter((change) => change.startsWith('order'))).toEqual([]);
  });

  it.each(['this.a = b; this.c = this.a;', 'this.a.push(b); this.c = this.a.length;', 'this.a = b; c();'])(
    'changes the order of steps that meet, or may: %s',
    (body) => {
      expect(changed(body).some((change) => change.startsWith('order'))).toBe(true);
    },
  );

  it('says where and what, on one line', () => {
    const text = 'class A {\n  b() {\n    return c <\n      d;\n  }\n}';
    expect(findMutants(source(text))).toEqual([
      expect.objectContaining({ line: 3, place: 'A.b', what: '<= for <: c < d', file: 'core/src/raft/a.ts' }),
    ]);
  });
});

describe('the name of a mutant', () => {
  const names = (text: string): string[] => findMutants(source(text)).map(({ id }: Mutant) => id);

  it('stays when the code moves or is formatted anew', () => {
    const [name] = names('function f() { return a < b; }');
    expect(name).toMatch(/^core\/raft\/a:bound:[0-9a-f]{8}$/);
    expect(names('const x = 1;\n\nfunction f() {  return a  <  b;  }')).toEqual([name]);
  });

  it('belongs to one of them, even where the same is written twice', () => {
    const all = names('function f() {\n  a();\n  a();\n}\nfunction g() {\n  a();\n}');
    expect(new Set(all).size).toBe(3);
  });

  it('changes with what is changed', () => {
    expect(names('function f() { return a < b; }')).not.toEqual(names('function f() { return a < c; }'));
  });
});
