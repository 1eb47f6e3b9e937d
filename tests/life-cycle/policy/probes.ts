/**
 * Checks that no delivery escapes a rule or a list, and that each journal has each message once. Sending everything to
 * everybody would be too slow. So the model forecasts all such probes, and only those with a new forecast are sent.
 */
import type { Model, Recipient } from '../model.ts';
import { Mismatch, type Scene } from '../scene.ts';
import { BULK, BULK_CLIENT, FRIEND } from '../world/names.ts';
import { type Arrival, watchArrivals } from './arrivals.ts';
import { type Count, type Expectation, type Forecast, forecast, type Version } from './expectation.ts';
import type { Message } from './journey.ts';

interface Probe extends Forecast {
  readonly sent: Message;
  /** Equal for probes that take the same way with the same outcome. */
  readonly key: string;
}

/** Fails a storage group over. `before` runs when the senders have logged in, and `after` when they have sent. */
export interface Interruption {
  readonly before: () => void;
  readonly after: () => Promise<void>;
}

const PROBES_PER_STEP = 3;
const THOROUGH_PROBES = 10;

/** By scene: the keys of the probes that it has sent. */
const sentKeys = new WeakMap<Scene, Set<string>>();

export async function checkPolicy(scene: Scene, isThorough: boolean): Promise<void> {
  if (!scene.model.policy.isUsed) return;
  const known = sentKeys.get(scene) ?? new Set();
  sentKeys.set(scene, known);
  const fresh = rankedProbes(scene.model).filter(({ key }) => !known.has(key));
  const probes = fresh.slice(0, isThorough ? THOROUGH_PROBES : PROBES_PER_STEP);
  for (const { key } of probes) known.add(key);
  await sendProbes(scene, probes);
}

/** Sends the most telling probes, whether or not they are new. */
export function checkPolicyAcross(scene: Scene, interruption: Interruption): Promise<void> {
  return sendProbes(scene, rankedProbes(scene.model).slice(0, THOROUGH_PROBES / 2), interruption);
}

// ── which probes ───────────────────────────────────────────────────────────────────────────────────────────────────

function rankedProbes(model: Model): readonly Probe[] {
  const probes = new Map<string, Probe>();
  for (const sent of candidates(model)) {
    const expected = forecast(model, sent);
    if (expected === undefined) continue;
    const key = keyOf(sent, expected);
    if (!probes.has(key)) probes.set(key, { ...expected, sent, key });
  }
  const interestOf = ({ detours, message }: Probe): number =>
    2 * Math.min(detours, 2) + Math.min(message.copies.size, 1);
  return [...probes.values()].sort((one, other) => interestOf(other) - interestOf(one));
}

function candidates(model: Model): readonly Message[] {
  const { rules } = model.policy;
  const single = model.live.flatMap((recipient) => recipient.mailAddresses.map((address) => ({ recipient, address })));
  const passers = single.filter(({ recipient }) => recipient.targets.length > 0 || recipient.script !== undefined);
  // Several recipients can get different versions, and meet again behind a group. A journal can be one of them.
  const pairs = passers.flatMap((first, index) => {
    const others = single.filter(({ recipient }) => recipient !== first.recipient);
    const second = others[(index + rules.length) % others.length];
    return second === undefined ? [] : [[first, second]];
  });
  const secrets = rules.some(({ action }) => action === 'reject') ? [false, true] : [false];
  return authorsOf(model).flatMap((author) => {
    const outgoing = author.kind === 'mailbox' ? [[{ recipient: model.friend, address: FRIEND }]] : [];
    const envelopes = [...(author.address === BULK ? [] : pairs), ...single.map((each) => [each]), ...outgoing];
    return envelopes.flatMap((to) => secrets.map((isSecret) => ({ author, isSecret, isReply: false, to })));
  });
}

/** Of the users that no rule names, that pass nothing on and that have no LDAP alias, one in each domain is enough. */
function authorsOf({ mailboxes, outsiders, policy }: Model): readonly Recipient[] {
  const users = mailboxes.filter(({ workingPassword }) => workingPassword !== undefined);
  const isSpecial = (user: Recipient): boolean =>
    (user.forwarding ?? user.script?.redirect ?? user.directoryAlias) !== undefined ||
    policy.rules.some(({ conditions }) => conditions.From === user);
  const kinds = Map.groupBy(users, (user) => (isSpecial(user) ? user : user.domain));
  return [...outsiders, ...kinds.values().flatMap((same) => same.slice(0, 1))];
}

function keyOf({ author, to }: Message, { message, reply }: Forecast): string {
  const placeOf = ({ label, storageGroup }: Recipient): string => label + storageGroup;
  const parts = [message, reply].flatMap(({ originals, copies }) => [
    ...[...originals].map(
      ([each, { least, versions }]) => `${placeOf(each)} ${least} ${versions.map(printVersion).join()}`,
    ),
    ...[...copies].map(([each, { least, isJunk }]) => `${placeOf(each)} ${least} ${isJunk}`),
  ]);
  return [author.kind, ...to.map(({ address }) => address), ...parts].join(';');
}

// ── sending ────────────────────────────────────────────────────────────────────────────────────────────────────────

async function sendProbes(scene: Scene, probes: readonly Probe[], interruption?: Interruption): Promise<void> {
  const { world } = scene;
  const readArrivals = watchArrivals(scene);
  const senders = await world.finish(Promise.all(probes.map((probe) => senderOf(scene, probe))));
  interruption?.before();
  const results = await world.finish(Promise.all(senders.map((send) => send())));
  await interruption?.after();
  await world.deliverNewMail();
  const arrivals = Map.groupBy(readArrivals(), ({ subject }) => subject);
  for (const { probe, subject, isDeferred } of results) {
    // While a storage group is down, the hub may ask the sender to try again.
    if (isDeferred && interruption !== undefined) continue;
    const { author, to } = probe.sent;
    const about = `"${subject}" from ${author.address} to ${to.map(({ address }) => address).join(' and ')}`;
    compare(about, arrivals.get(subject) ?? [], probe.message);
    compare(`the automatic reply to ${about}`, arrivals.get(`${subject} reply`) ?? [], probe.reply);
  }
}

async function senderOf(scene: Scene, probe: Probe) {
  const { author, isSecret, to } = probe.sent;
  const { address, domain, directoryAlias, workingPassword } = author;
  const sender = directoryAlias?.endsWith(`@${domain}`) ? directoryAlias : address;
  const kind = workingPassword === undefined ? 'smtp' : 'submission';
  const client = scene.world.frontEnd.connect(kind, address === BULK ? BULK_CLIENT : undefined);
  const subject = `probe ${scene.newSerial()} ${isSecret ? 'secret' : 'open'}`;
  if (workingPassword !== undefined) await client.logIn(address, workingPassword);
  const text = `From: ${sender}\r\nTo: ${to[0]?.recipient.address}\r\nSubject: ${subject}\r\n\r\nHello\r\n`;
  const addresses = to.map((each) => each.address);
  return async () => {
    const codes = await client.replyCodes(sender, addresses, text);
    return { probe, subject, isDeferred: codes.length === 0 || codes.some((code) => code >= 400 && code < 500) };
  };
}

// ── comparing ──────────────────────────────────────────────────────────────────────────────────────────────────────

function compare(about: string, arrivals: readonly Arrival[], { originals, copies }: Expectation): void {
  const { copy = [], original = [] } = Object.groupBy(arrivals, ({ isCopy }) => (isCopy ? 'copy' : 'original'));
  compareCounts('policy', about, original, originals);
  for (const [{ label }, { versions }] of originals) {
    const expected = [...new Set(versions.map(printVersion))];
    const wrong = original.find((each) => each.at === label && !expected.includes(printVersion(each)));
    if (wrong !== undefined)
      throw new Mismatch('policy', `${label} has ${about} ${printVersion(wrong)}, not ${expected.join(' or ')}`);
  }
  compareCounts('journal', `a copy of ${about}`, copy, copies);
  for (const [{ label }, { isJunk }] of copies)
    if (isJunk && copy.some((each) => each.at === label && !each.isJunk))
      throw new Mismatch('policy', `${label} has a copy of ${about} in its inbox, not in Junk`);
}

function compareCounts(
  rule: Mismatch['rule'],
  about: string,
  arrivals: readonly Arrival[],
  counts: ReadonlyMap<Recipient, Count>,
): void {
  const byLabel = new Map([...counts].map(([{ label }, count]) => [label, count]));
  for (const label of new Set([...arrivals.map(({ at }) => at), ...byLabel.keys()])) {
    const { least = 0, most = 0 } = byLabel.get(label) ?? {};
    const { length } = arrivals.filter(({ at }) => at === label);
    if (length < least) throw new Mismatch(rule, `${label} lacks ${about}`);
    if (length > most) throw new Mismatch(rule, `${label} ${most === 0 ? 'must not have' : 'has too often'} ${about}`);
  }
}

function printVersion({ marks, field, isJunk }: Version): string {
  return `${isJunk ? 'in Junk ' : ''}with the marks [${marks.join()}] and the field [${field}]`;
}
