/** The thread of the content index without its rests, which on a busy machine are a hundred times its work. */
import { BackgroundThrottle } from '../background-throttle.ts';

BackgroundThrottle.prototype.after = () => 0;
await import('../content-index-thread.ts');
