/** The webmail's actions for events and tasks. All can be repeated. The iCalendar libraries are loaded on first use. */
import { action, davUser } from './dav-user.ts';
import { eventRequests as requests } from './event-requests.ts';
import { calendarActionLimits as limits } from './limits.ts';

const reading = () => import('./read-events.ts');
const writing = () => import('./write-events.ts');
const splitting = () => import('./split-event.ts');
const planning = () => import('./conflicts.ts');
const searching = () => import('./search-events.ts');
const tasks = () => import('./tasks.ts');

export const eventActions = {
  events: action(requests.list, async (visit, given) => (await reading()).listEvents(visit, given)),
  'search-events': action(requests.search, async (visit, given) => (await searching()).searchEvents(visit, given)),
  event: action(requests.read, async (visit, given) => (await reading()).eventDetails(visit, given)),
  'save-event': action(requests.save, async (visit, given) =>
    given.scope === 'following'
      ? (await splitting()).saveFollowing(visit, given)
      : (await writing()).saveEvent(visit, given),
  ),
  'delete-event': action(requests.remove, async (visit, given) => (await writing()).deleteEvent(visit, given)),
  'answer-event': action(requests.respond, async (visit, given) => (await writing()).answerEvent(visit, given)),

  tasks: action(requests.listTasks, async (visit, given) => (await tasks()).listTasks(visit, given)),
  task: action(requests.readTask, async (visit, given) => (await tasks()).taskDetails(visit, given)),
  'save-task': action(requests.saveTask, async (visit, given) => (await tasks()).saveTask(visit, given)),
  'delete-task': action(requests.removeTask, async (visit, given) => (await tasks()).deleteTask(visit, given)),

  /** The results are in the order of the addresses. */
  availability: action(requests.availability, async (visit, given) => (await planning()).availability(visit, given)),
  conflicts: action(requests.conflicts, async (visit, given) => (await planning()).findConflicts(visit, given)),
  /** The rooms in the global address list. */
  rooms: action({}, async (visit) => {
    const found = await visit.addressList.search(davUser(visit), '', limits.rooms, 'room');
    return found.map(({ address, name }) => ({ address: address.toLowerCase(), name }));
  }),
};
