import { startPage } from './frame/start-page.ts';

startPage();
