// Runs a twin through the library, which gets only an object, whereas the command has the file.
import test from './test.mjs';

await test.verify({ store: 'store' });
