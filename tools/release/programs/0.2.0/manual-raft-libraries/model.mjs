import { check, ILLEGAL } from '@seaworthy/porcupine';

const counter = {
  name: 'counter',
  init: () => 0,
  step: (state, input, output) => {
    if (input === 'increment') return state + 1;
    return output === undefined || output === state ? state : ILLEGAL; // undefined: unknown result
  },
};
const operations = [
  { id: 1, process: 1, input: 'increment', output: null, call: 1, return: 4 },
  { id: 2, process: 2, input: 'get', output: 1, call: 2, return: 3 },
];
console.log(check(operations, counter).verdict); // valid
