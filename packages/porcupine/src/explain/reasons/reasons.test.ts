import { describe, expect, it } from 'vitest';
import { checkHistory } from '../../check.ts';
import { readHistory } from '../../history/history.ts';
import { builtInModels } from '../../models/built-in.ts';

/**
 * Explains a history in shorthand. `1 read -> 5` is a read by process 1 that returned 5. Operations joined by `|`
 * overlap, and `;` separates groups that run one after another.
 */
function explainText(model: string, text: string): { kind: string; sentence: string } {
  const events: object[] = [];
  const keyed = model === 'kv' ? { key: 'k' } : {};
  for (const group of text.split(';')) {
    const operations = group.split('|').map((each) => {
      const [, process, f, value, answer] = /^(\d+) ([\w]+)(?: ([^->\s]+))?(?: -> (.+))?$/.exec(each.trim())!;
      return { process: Number(process), f, value: parse(value), answer: parse(answer) };
    });
    for (const { process, f, value } of operations) {
      events.push({ process, type: 'invoke', f, ...keyed, ...(value === undefined ? {} : { value }) });
    }
    for (const { process, f, value, answer } of operations) {
      if (answer === 'unknown') events.push({ process, type: 'info', f });
      else if (answer === 'failed') events.push({ process, type: 'fail', f });
      else events.push({ process, type: 'ok', f, value: answer === undefined ? value : answer });
    }
  }
  const built = builtInModels.get(model)!;
  const result = checkHistory(readHistory(events, built), built);
  expect(result.verdict).toBe('invalid');
  const { kind, sentence } = result.partitions.find(({ verdict }) => verdict === 'invalid')!.explanation!;
  return { kind, sentence };
}

function parse(text: string | undefined): unknown {
  if (text === undefined || text === 'unknown' || text === 'failed') return text;
  return JSON.parse(text);
}

it.each([
  ['register', '1 write 7; 2 read -> null', '3 read -> 7', 'lost-write'],
  ['kv', '1 append "a"; 2 get -> null', '3 get -> "a"', 'lost-append'],
  ['list-append', '1 append 7; 2 read -> []', '3 read -> [7]', 'lost-append'],
  ['set', '1 add 7; 2 read -> []', '3 read -> [7]', 'lost-update'],
  ['counter', '1 add 7; 2 read -> 0', '3 read -> 7', 'lost-update'],
  ['queue', '1 enqueue 7; 2 dequeue -> null', '3 dequeue -> 7', 'lost-element'],
])('an update of a %s is not called lost if a later operation sees it', (model, missed, later, lost) => {
  expect(explainText(model, missed).kind).toBe(lost);
  expect(explainText(model, `${missed}; ${later}`).kind).toBe('stale-read');
});

describe('the explanation gives the kind of violation and a sentence, for this model and history', () => {
  it.each([
    [
      'counter',
      '1 add 2; 2 read -> 0',
      'lost-update',
      /read .* returned 0, but the counter must have been at least 2 by then/,
    ],
    [
      'counter',
      '1 add 2; 2 read -> 5; 1 add 9',
      'phantom-value',
      /returned 5, but the counter can have been at most 2 by then/,
    ],
    ['counter', '1 add 1 | 2 add 1 | 3 read -> 2 | 4 read -> 0; 4 read -> 1', 'lost-update', /at least/],
    [
      'counter',
      '1 add 1 -> unknown; 3 read -> 1; 4 read -> 0',
      'stale-read',
      /returned 0, but it began after process 3's read .* had returned 1, and nothing decremented the counter in between/,
    ],
    [
      'set',
      '1 add 7; 2 contains 7 -> false',
      'lost-update',
      /contains of 7 .* did not find 7, but it began after process 1's add of 7 .* had finished/,
    ],
    ['set', '2 contains 7 -> true; 1 add 7', 'future-read', /found 7 before process 1's add of 7 .* began/],
    [
      'set',
      '1 add 7 -> failed; 2 contains 7 -> true',
      'dirty-read',
      /can only come from process 1's add of 7 .* reported as failed/,
    ],
    ['set', '2 read -> [7]', 'phantom-value', /found 7, which was never added/],
    [
      'set',
      '1 add 7; 1 remove 7; 2 contains 7 -> true',
      'stale-read',
      /found 7, but it began after process 1's remove of 7 .* nothing added the value afterwards/,
    ],
    ['set', '1 add 0; 1 add 1; 2 read -> [0,0]', 'duplicate', /returned 0 more than once/],
    ['set', '1 add 7; 2 read -> [7,7]', 'duplicate', /returned 7 more than once/],
    [
      'set',
      '1 add 7 -> true; 2 add 7 -> true',
      'lost-update',
      /did not find 7 in the set, but it began after process 1's add/,
    ],
    [
      'queue',
      '1 enqueue 7; 2 dequeue -> 8',
      'phantom-value',
      /dequeue .* returned 8, which was never added to the queue/,
    ],
    ['queue', '2 dequeue -> 8; 1 enqueue 8', 'future-read', /returned 8 before process 1's enqueue of 8/],
    ['queue', '1 enqueue 7 -> failed; 2 dequeue -> 7', 'dirty-read', /reported as failed/],
    ['queue', '2 dequeue -> 7; 1 enqueue 7 -> failed', 'phantom-value', /never added to the queue/],
    [
      'queue',
      '1 enqueue 7; 2 dequeue -> 7 | 3 dequeue -> 7',
      'duplicate',
      /both returned 7, which was added to the queue only once/,
    ],
    [
      'queue',
      '1 enqueue 7; 2 dequeue -> null',
      'lost-element',
      /found the queue empty, but it began after process 1's enqueue of 7 .* nothing had removed 7/,
    ],
    [
      'queue',
      '1 enqueue 7; 1 enqueue 8; 2 dequeue -> 8; 2 dequeue -> 7',
      'reordered',
      /returned 8, but process 1's enqueue of 7 .* had finished before process 1's enqueue of 8 .* began, and 7 was dequeued only later/,
    ],
    ['queue', '1 enqueue 7; 1 enqueue 8; 2 dequeue -> 8', 'reordered', /7 is still in the queue/],
    [
      'stack',
      '1 push 7; 2 pop -> 8',
      'phantom-value',
      /pop .* returned 8, which was never added to the stack/,
    ],
    [
      'stack',
      '1 push 7; 1 push 8; 2 pop -> 7',
      'reordered',
      /returned 7, but process 1's push of 8 .* had put 8 on top of it before the pop began, and 8 is still on the stack/,
    ],
    ['stack', '1 push 7; 2 pop -> null', 'lost-element', /found the stack empty/],
    [
      'mutex',
      '1 acquire -> true; 2 acquire -> true',
      'double-acquire',
      /acquire by 2 .* and process 1's acquire by 1 .* both succeeded/,
    ],
    [
      'mutex',
      '1 acquire -> true | 2 acquire -> true',
      'double-acquire',
      /cannot have been released in between/,
    ],
    ['mutex', '1 acquire -> true; 2 release -> true', 'wrong-release', /2 had never acquired the lock/],
    [
      'mutex',
      '1 acquire -> true; 1 release -> true; 1 release -> true',
      'wrong-release',
      /as often as it had acquired it/,
    ],
    [
      'mutex',
      '2 acquire -> false',
      'wrong-refusal',
      /acquire by 2 .* was refused, but nobody can have held the lock at that time/,
    ],
    ['mutex', '1 acquire -> true; 1 release -> false', 'wrong-refusal', /was not released in between/],
    [
      'list-append',
      '1 append 7; 2 read -> [7,8]',
      'phantom-value',
      /read .* saw 8, which was never appended/,
    ],
    ['list-append', '2 read -> [8]; 1 append 8', 'future-read', /saw 8 before process 1's append of 8/],
    ['list-append', '1 append 7 -> failed; 2 read -> [7]', 'dirty-read', /reported as failed/],
    ['list-append', '2 read -> [7]; 1 append 7 -> failed', 'phantom-value', /never appended/],
    [
      'list-append',
      '1 append 7; 2 read -> [7,7]',
      'duplicate',
      /saw the value 7 a total of 2 times, but that value had been appended at most once/,
    ],
    [
      'list-append',
      '1 append 7; 2 read -> []',
      'lost-append',
      /returned \[\], but it began after process 1's append of 7 .* is missing/,
    ],
    [
      'list-append',
      '1 append 7; 1 append 8; 2 read -> [8,7]',
      'reordered',
      /append of 7 .* had finished before process 1's append of 8/,
    ],
    [
      'list-append',
      '1 append 7 | 2 append 8 | 3 read -> [7] | 4 read -> [8]',
      'diverging-reads',
      /neither list is a prefix of the other/,
    ],
    [
      'list-append',
      '1 append 7 -> unknown; 3 read -> [7]; 4 read -> []',
      'stale-read',
      /returned \[\], but it began after process 3's read .* had returned \[7\]/,
    ],
  ])('%s: %s', (model, text, kind, sentence) => {
    const reason = explainText(model, text);
    expect(reason.kind).toBe(kind);
    expect(reason.sentence).toMatch(sentence);
  });
});
