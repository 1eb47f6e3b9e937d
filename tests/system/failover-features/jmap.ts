/** jmap-jam as a client: an upload, a request in progress and an event stream all outlast the active node. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import type { Json } from '../../../src/jmap/testing/jmap-world.ts';
import { waitFor } from '../../support/wait.ts';
import type { Feature, Setting } from './feature.ts';

const USER = { name: 'jam@example.test', password: 'a password of hers' };
const BASIC = { headers: { authorization: `Basic ${btoa(`${USER.name}:${USER.password}`)}` } };

async function logIn({ t, demo }: Setting): Promise<{ jam: Json; origin: string }> {
  const trusted = getCACertificates();
  setDefaultCACertificates([await readFile(join(demo.folder, 'ca', 'ca.pem'), 'utf8')]);
  t.after(() => setDefaultCACertificates(trusted));
  await demo.cmdlet('New-Mailbox', { Identity: USER.name, Password: USER.password });
  const origin = `https://${demo.description.address}:${demo.description.ports.selfService}`;
  const login = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(USER) };
  const { session } = (await (await fetch(`${origin}/my/log-in`, login)).json()) as { session: string };
  // Without its types, which are TypeScript sources with enums and fail `erasableSyntaxOnly`.
  const { JamClient } = await import(import.meta.resolve('jmap-jam'));
  return { origin, jam: new JamClient({ sessionUrl: `${origin}/.well-known/jmap`, bearerToken: session }) };
}

export const jmap: Feature = async (setting) => {
  const { jam, origin } = await logIn(setting);
  const accountId = await jam.getPrimaryAccount();
  const [{ list: mailboxes }] = await jam.api.Mailbox.get({ accountId });
  const drafts = mailboxes.find(({ role }: Json) => role === 'drafts')?.id ?? assert.fail();
  const file = randomBytes(600_000);
  const { blobId } = await jam.uploadBlob(accountId, file);
  const { body } = await fetch(`${origin}/jmap/events?types=Email&closeafter=no&ping=0`, BASIC);
  const events = { text: '', hasEnded: false };
  const sink = new WritableStream<string>({
    write: (text) => {
      events.text += text;
    },
    close: () => {
      events.hasEnded = true;
    },
  });
  body
    ?.pipeThrough(new TextDecoderStream())
    .pipeTo(sink)
    .catch((error: unknown) => setting.t.diagnostic(String(error)));
  const draft = { mailboxIds: { [drafts]: true }, subject: 'kept', attachments: [{ blobId, type: 'image/png' }] };
  const headers = { authorization: jam.authHeader, 'content-type': 'application/json', 'idempotency-key': 'draft' };
  const save = () => jam.api.Email.set({ accountId, create: { draft } }, { fetchInit: { headers } });
  const refusals = new Set<number>();
  return {
    duringFailover: async () => {
      await waitFor('the draft is saved', () => save().catch(({ status }: Json) => void refusals.add(status)));
    },
    afterFailover: async () => {
      assert.deepEqual(
        [...refusals].filter((status) => status !== 503),
        [],
      );
      const [{ created, newState }] = await save();
      const [{ ids }] = await jam.api.Email.query({ accountId });
      assert.deepEqual(ids, [created?.draft?.id]);
      const [{ list }] = await jam.api.Email.get({ accountId, ids, properties: ['attachments'] });
      const part = { accountId, blobId: String(list[0]?.attachments[0]?.blobId), mimeType: 'image/png', fileName: 'a' };
      assert.ok(file.equals(Buffer.from(await (await jam.downloadBlob(part)).arrayBuffer())));
      await waitFor('the new state is pushed', async () => events.text.includes(newState) || undefined);
      await setting.demo.cmdlet('Set-CASMailbox', { Identity: USER.name, JmapEnabled: false });
      await waitFor('the event stream ends', async () => events.hasEnded || undefined);
      assert.equal((await fetch(`${origin}/.well-known/jmap`, BASIC)).status, 403);
    },
  };
};
