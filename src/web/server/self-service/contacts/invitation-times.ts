/** Reads the time and the repetition of an invitation as the calendar will show them in the reader's zone. */
import { present } from '../../../../base/assert.ts';
import { knownZone } from '../../../../calendar/editing/event-times.ts';
import { ownTimeOf, readEvent } from '../../../../calendar/editing/read-event.ts';
import { parseMessageObject } from '../../../../calendar/files/ics-message.ts';
import { jcalOf, propertyOf } from '../../../../calendar/jcal.ts';
import { CANCELLED_FROM } from '../../../../calendar/scheduling/parts.ts';
import { instantOfTime, readTime } from '../../../../calendar/zones.ts';

export function timesOf(text: string, zoneName: string) {
  const [object, zone] = [parseMessageObject(text), knownZone(zoneName)];
  const first = present(object.components[0], 'An object has a component');
  const { whole } = readEvent(object, undefined, zone);
  const series = whole && {
    repeat: whole.repeat,
    customRule: whole.customRule,
    time: whole.time,
    ruleStart: whole.ruleStart,
  };
  const cut = propertyOf(jcalOf(first), CANCELLED_FROM);
  const cancelledFromMs = cut && instantOfTime(readTime(cut, object.root), zone);
  return { time: whole?.time ?? ownTimeOf(jcalOf(first), object.root, zone), series, cancelledFromMs };
}
