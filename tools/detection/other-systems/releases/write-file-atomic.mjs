import { appTest } from './app-test.mjs';

export default appTest('write-file-atomic');
