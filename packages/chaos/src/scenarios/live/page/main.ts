import { startPage, view } from '@seaworthy/kv-server/live/page';

import { watchWeather } from './fault-feed.ts';
import { deeds, inShort, stormView } from './faults-view.ts';
import { learnView } from './learn-view.ts';

view.value = 'Learn';
watchWeather();
startPage({ Storm: stormView, Learn: learnView }, inShort, deeds);
