import { appTest } from './app-test.mjs';

export default appTest('nedb');
