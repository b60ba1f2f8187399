import { startPage, view } from '@seaworthy/kv-server/live/page';

import { pollFaultStatus } from './fault-feed.ts';
import { faultCommands, faultsView } from './faults-view.ts';
import { learnView, restartLessonWithServer } from './learn-view.ts';
import { verdictBadge } from './verdict-card.ts';

view.value = 'Learn';
restartLessonWithServer();
pollFaultStatus();
startPage([faultsView, learnView], verdictBadge, faultCommands);
