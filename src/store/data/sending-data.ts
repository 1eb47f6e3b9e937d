/** A mailbox's JMAP identities and submissions (data-kind.ts). */
import * as v from 'valibot';
import { count } from '../../base/wire/schemas.ts';
import type { Mailbox } from '../mail-types.ts';
import { objectIn, planObjects } from '../submissions/object-list.ts';
import { divertingIdentities, failed, isHeld, openSubmissions, SUBMISSION } from '../submissions/submissions.ts';
import { BY_MAILBOX, type DataKind, part, type Revocation } from './data-kind.ts';

const REVOKED = '550 5.7.1 Access to the account was revoked while the message was waiting';
const row = v.strictObject({ kind: v.string(), id: v.string(), dueMs: v.nullable(count), value: v.string() });

export const sendingData: DataKind = {
  name: 'identities and submissions',
  tables: { sending_object: BY_MAILBOX },
  move: {
    mailbox: part({
      fields: { sendingRows: v.optional(v.array(row)) },
      isSentLast: true,
      read: ({ queries }, { id }: Mailbox) => ({
        sendingRows: queries.sending
          .ofMailbox(id)
          .map(({ mailboxId: _id, ...each }) =>
            each.kind === SUBMISSION
              ? { ...each, value: JSON.stringify({ ...objectIn<object>(each), bodyId: null }) }
              : each,
          ),
      }),
      plan: (_state, { id: mailboxId }, { sendingRows: rows = [] }) =>
        rows.length === 0 ? [] : [{ type: 'SendingRowsSet', mailboxId, rows }],
    }),
  },
  export: null,
  // A restore must neither send a message again nor bring back an intruder's Bcc.
  restore: null,
  revoke: ({ queries }, { id }) => {
    const held = openSubmissions(queries, id)
      .filter(isHeld)
      .map((each) => failed({ ...each, ...(each.release && { mayHaveArrived: true }) }, REVOKED));
    const byUser = Map.groupBy(divertingIdentities(queries, id), ({ kind }) => kind);
    const identities = [...byUser].flatMap(([kind, found]) => {
      const cleared = found.map(({ identity }) => ({
        ...identity,
        settings: { ...identity.settings, bcc: null, replyTo: null },
      }));
      return planObjects(queries, id, kind, cleared);
    });
    const facts = [...planObjects(queries, id, SUBMISSION, held), ...identities];
    return facts.map((fact): Revocation => ({ kind: 'Sending', name: '', facts: [fact] }));
  },
};
