/** VacationResponse/get and /set (RFC 8621 8): a view of the automatic reply in mail/sieve/simple-rules.ts. */
import * as v from 'valibot';
import { sha256 } from '../../base/checksum.ts';
import { isProblem } from '../../base/problem.ts';
import { text } from '../../base/wire/schemas.ts';
import { hasControl } from '../../mail/mailbox-name.ts';
import { shownHtmlText } from '../../mail/search/html-text.ts';
import type { ScriptSet } from '../../mail/sieve/script-set.ts';
import {
  type Absence,
  absenceSchema,
  readSimpleRules,
  simpleRuleLimits,
  wasAbsenceRevoked,
  withSimpleRules,
} from '../../mail/sieve/simple-rules.ts';
import { domainsOf } from '../../mailbox/handlers/rule-handlers.ts';
import { invalidProperties, notFound, SetError } from '../core/errors.ts';
import { getArguments, standardGet } from '../core/get.ts';
import { type JsonObject, parseUtcDate, printUtcDate } from '../core/json.ts';
import { type AccountContext, defineJmapMethod, VACATION } from '../core/method.ts';
import { parsePatch } from '../core/properties.ts';
import { setArguments, standardSet } from '../core/set.ts';
import { identityLimits } from './limits.ts';

const ID = 'singleton';
const DEFAULT_TEXT = 'I am away, and will read your message when I return.';

const date = v.nullable(
  v.pipe(
    v.string(),
    v.check((value) => v.is(absenceSchema.entries.fromMs, parseUtcDate(value))),
  ),
);
const settable = {
  isEnabled: v.boolean(),
  fromDate: date,
  toDate: date,
  subject: v.nullable(
    v.pipe(
      text(simpleRuleLimits.lineCharacters),
      v.check((value) => !hasControl(value)),
    ),
  ),
  textBody: v.nullable(text(simpleRuleLimits.noteCharacters)),
  htmlBody: v.nullable(text(identityLimits.signatureCharacters)),
};

export const vacationGet = defineJmapMethod('VacationResponse/get', {
  capability: VACATION,
  arguments: getArguments,
  run: (args, context) =>
    standardGet(args, context, {
      state: vacationState(context),
      properties: Object.keys(settable),
      allIds: () => [ID],
      read: (id) => (id === ID ? vacationOf(context) : undefined),
    }),
});

export const vacationSet = defineJmapMethod('VacationResponse/set', {
  capability: VACATION,
  writes: true,
  arguments: setArguments,
  run: (args, context) =>
    standardSet(args, context, {
      state: () => vacationState(context),
      create: () => Promise.reject(singleton()),
      update: (id, patch) => (id === ID ? update(context, patch) : Promise.reject(notFound())),
      destroy: (id) => Promise.reject(id === ID ? singleton() : notFound()),
    }),
});

export function vacationState(context: AccountContext): string {
  return sha256(Buffer.from(JSON.stringify(vacationOf(context)))).toString('hex', 0, 8);
}

function vacationOf({ store, mailbox }: AccountContext) {
  const { isOn, fromMs, untilMs, subject, internal } = readSimpleRules(store.scripts.of(mailbox.id)).rules.absence;
  const bodies = store.submissions.vacation(mailbox.id).get(ID);
  const { textBody, htmlBody } = bodies?.text === internal ? bodies : { textBody: internal || null, htmlBody: null };
  const dateOf = (timeMs: number | null) => (timeMs === null ? null : printUtcDate(timeMs));
  const dates = { fromDate: dateOf(fromMs), toDate: dateOf(untilMs) };
  return { id: ID, isEnabled: isOn, ...dates, subject: subject || null, textBody, htmlBody };
}

async function update(context: AccountContext, patch: JsonObject): Promise<JsonObject | null> {
  const { store, mailbox } = context;
  const before = vacationOf(context);
  const changes = parsePatch(settable, before, patch);
  if (Object.keys(changes).length === 0) return null;
  const { isEnabled, fromDate, toDate, subject, textBody, htmlBody } = { ...before, ...changes };
  const [fromMs = null, untilMs = null] = [fromDate, toDate].map(parseUtcDate);
  if (fromMs !== null && untilMs !== null && untilMs <= fromMs)
    throw invalidProperties(
      ['toDate'],
      'Cannot set automatic replies: they would end before they start. Check the dates.',
    );
  const written = textBody?.trim() ? textBody : shownHtmlText(htmlBody ?? '').trim();
  const internal = written.slice(0, simpleRuleLimits.noteCharacters) || (isEnabled ? DEFAULT_TEXT : '');
  const absence = {
    isOn: isEnabled,
    fromMs,
    untilMs,
    subject: subject ?? '',
    internal,
    domains: domainsOf(store, mailbox),
  };
  await store.scripts.change(mailbox.id, (scripts) => withAbsence(scripts, absence), 'self-service');
  await store.submissions.vacation(mailbox.id).change(() => [{ id: ID, text: internal, textBody, htmlBody }]);
  return subject === '' ? { subject: null } : null;
}

function withAbsence(scripts: ScriptSet, absence: Omit<Absence, 'external' | 'answersOthers'>): ScriptSet {
  const { rules } = readSimpleRules(scripts);
  // The client cannot see the text for other domains, so an outdated or revoked one must not stay in effect.
  const isKept = absence.internal === rules.absence.internal && !wasAbsenceRevoked(scripts);
  try {
    return withSimpleRules(scripts, {
      ...rules,
      absence: { ...rules.absence, ...absence, ...(!isKept && { external: '' }) },
    });
  } catch (error) {
    throw isProblem(error) ? new SetError('overQuota', error.message) : error;
  }
}

function singleton(): SetError {
  return new SetError('singleton', 'Cannot create or destroy the vacation response: there is always one. Update it.');
}
