/** Web sessions and second factors. Both follow their mailbox through renames, moves and failovers. */
import { TOTP } from 'otpauth';
import { signInMethods } from '../../../src/copy-api/accounts/sign-in-methods.ts';
import type { Model, Recipient } from '../model.ts';
import { Mismatch, type Scene } from '../scene.ts';
import { anyMailbox, onMailbox } from './account.ts';

const SECRET = 'HOLDFAST'.repeat(4);

/** A directory user's session follows the directory only within a minute, so the model keeps none. */
function mayLogIn({ isLive, lockedBy, password, directoryState }: Recipient): boolean {
  return isLive && lockedBy === undefined && password !== undefined && directoryState === undefined;
}

/** A user with a second factor spends a recovery code. Undefined if the model allows no login. */
async function logIn(scene: Scene, user: Recipient) {
  const { frontEnd } = scene.world;
  if (!mayLogIn(user) || user.recoveryCodes?.length === 0) return undefined;
  scene.transcript.push(`${user.label} logs in to the web page`);
  const { token = '', next } = (await frontEnd.logInToPage(user.address, user.password ?? '')) ?? {};
  const code = user.recoveryCodes?.pop();
  const session = await frontEnd.webSessions.find(token, '');
  if (session === undefined || next !== (code === undefined ? 'done' : 'code'))
    throw new Mismatch('reads', `The web login of ${user.label} leads to ${next ?? 'a refusal'}`);
  if (code !== undefined) await session.call(signInMethods.useCode, { code, purpose: 'login' });
  user.webSessions.add(token);
  user.everWebSessions.add(token);
  return { token, session };
}

export const logInToPage = onMailbox(3, anyMailbox, () => async (scene, _subject, user) => {
  if (user !== undefined) await scene.world.finish(logIn(scene, user));
});

export const addSecondFactor = onMailbox(1, anyMailbox, () => async (scene, _subject, user) => {
  const { world } = scene;
  const login = user && (await world.finish(logIn(scene, user)));
  if (user === undefined || login === undefined || user.recoveryCodes !== undefined) return;
  scene.remark('and adds a second factor');
  const code = new TOTP({ secret: SECRET }).generate({ timestamp: login.session.createdMs });
  const { recoveryCodes = [] } = await world.finish(login.session.call(signInMethods.enrol, { secret: SECRET, code }));
  user.recoveryCodes = [...recoveryCodes];
  user.webSessions.clear();
  user.webSessions.add(login.token);
});

const enrolled = ({ mailboxes }: Model) => mailboxes.filter(({ recoveryCodes }) => recoveryCodes !== undefined);

export const resetSecondFactor = onMailbox(1, enrolled, () => async (scene, { caller, Identity }, user) => {
  await scene.run(caller, 'Reset-SecondFactor', { Identity }, user !== undefined);
  if (user?.recoveryCodes === undefined) return;
  user.recoveryCodes = undefined;
  user.webSessions.clear();
});

/** Tries every token that was ever issued. A session that has ended does not return with its account. */
export async function checkWebSessions(scene: Scene): Promise<void> {
  for (const user of scene.model.recipients) {
    if (!mayLogIn(user)) user.webSessions.clear();
    for (const token of user.everWebSessions) {
      const opened = (await scene.world.frontEnd.useWebSession(token))?.account.address ?? 'nothing';
      const expected = user.webSessions.has(token) ? user.address : 'nothing';
      if (opened !== expected)
        throw new Mismatch('reads', `A web session of ${user.label} opens ${opened}, not ${expected}`);
    }
  }
}
