import { startPage, view } from '@seaworthy/kv-server/live/page';

import { pollFaultStatus } from './fault-feed.ts';
import { faultCommands, inShort, faultsView } from './faults-view.ts';
import { learnView } from './learn-view.ts';

view.value = 'Learn';
pollFaultStatus();
startPage({ Faults: faultsView, Learn: learnView }, inShort, faultCommands);
