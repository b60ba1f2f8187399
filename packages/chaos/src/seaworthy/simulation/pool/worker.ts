import { simulate } from '../simulate.ts';
import { serveJobs } from './serve-jobs.ts';

serveJobs(simulate);
