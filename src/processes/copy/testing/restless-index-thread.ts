/** The thread of the content index without its rests, which on a busy machine are a hundred times its work. */
import { BackgroundRest } from '../background-rest.ts';

BackgroundRest.prototype.after = () => 0;
await import('../content-index-thread.ts');
