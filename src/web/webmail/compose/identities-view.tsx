/** The settings for writing: the name and signature of each address, and this browser's preferences. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { Fault, PageHead, Panel } from '../../parts/layout.tsx';
import { Refusal } from '../../parts/request.ts';
import { t } from '../../parts/texts/compose.ts';
import { ChoiceField, Form, TextField, useEdited } from '../../self-service/forms.tsx';
import { useChange } from '../../self-service/state.ts';
import { call, ownAccountId, session } from '../client/jmap.ts';
import { useObserved } from '../client/observable.ts';
import { checkSet, errorText, JmapError } from '../client/responses.ts';
import type { SetResponse } from '../client/types.ts';
import { formatAddress, isValidAddress, parseAddresses } from './draft/addresses.ts';
import type { Identity } from './draft/draft.ts';
import { composeLimits } from './draft/limits.ts';
import { signatureOf } from './editor/editor-html.ts';
import { RichEditor } from './editor/rich-editor.tsx';
import { fitSignature } from './editor/signature-pictures.ts';
import { identities, identityKey, loadAccount, loadIdentities, preferredFormat, undoSeconds } from './identities.ts';

export function IdentitiesView() {
  const [fault, setFault] = useState('');
  useEffect(() => void loadIdentities().catch((error: unknown) => setFault(errorText(error))), []);
  return (
    <>
      <PageHead title={t.identitiesTitle} about={t.identitiesAbout} />
      <Fault text={fault} />
      {useObserved(identities).value.map((identity) => (
        <IdentityForm key={identityKey(identity)} identity={identity} />
      ))}
      <Preferences />
    </>
  );
}

function storedOf(identity: Identity) {
  const replyTo = identity.replyTo?.map(formatAddress).join(', ') ?? '';
  return { value: { name: identity.name, replyTo, signature: signatureOf(identity) }, version: identity.state };
}

async function readAgain(identity: Identity) {
  await loadAccount(identity.accountId);
  const found = identities.value.find((each) => identityKey(each) === identityKey(identity));
  if (found === undefined) throw new JmapError({ type: 'notFound' });
  return storedOf(found);
}

function IdentityForm({ identity }: { identity: Identity }) {
  const { accountId, id, email } = identity;
  const stored = useMemo(() => storedOf(identity), [identity]);
  const { values, field, ...edited } = useEdited(stored, stored.value);
  const { signature } = values;
  const change = useChange();
  const save = async (): Promise<string> => {
    const replyTo = parseAddresses(values.replyTo);
    const invalid = replyTo.find((address) => !isValidAddress(address));
    if (invalid) throw new Refusal(400, t.invalidAddress(invalid.email));
    const textSignature = signature.text.trimEnd();
    const htmlSignature = textSignature || signature.html.includes('<img') ? await fitSignature(signature.html) : '';
    if (htmlSignature.length > composeLimits.signatureCharacters) throw new Refusal(400, t.signatureTooLong);
    const patch = {
      name: values.name.trim(),
      replyTo: replyTo.length > 0 ? replyTo : null,
      textSignature,
      htmlSignature,
    };
    try {
      await edited.save({
        read: () => readAgain(identity),
        write: async (_own, { version: ifInState }) =>
          checkSet(await call<SetResponse>('Identity/set', { accountId, ifInState, update: { [id]: patch } })),
        textsOf: (other) => ({ signature: other.signature.text.trim() }),
      });
    } catch (error) {
      throw new Refusal(400, errorText(error));
    }
    identities.set(
      identities.value.map((each) => (identityKey(each) === identityKey(identity) ? { ...each, ...patch } : each)),
    );
    // The form needs the new state. Without it, the next save first reads the identity again.
    await loadAccount(accountId).catch(console.warn);
    return t.identitySaved;
  };
  return (
    <Panel title={accountId === ownAccountId() ? email : t.inMailbox(email, session().accounts[accountId]?.name ?? '')}>
      <Form change={change} button={t.save} onSubmit={save}>
        <TextField label={t.senderName} {...field('name')} />
        <TextField label={t.replyTo} help={t.replyToHelp} isLiteral {...field('replyTo')} />
        <div class="field signature-field">
          <span aria-hidden="true">{t.signature}</span>
          <RichEditor label={t.signature} html={signature.html} onChange={field('signature').onChange} />
        </div>
      </Form>
    </Panel>
  );
}

function Preferences() {
  return (
    <Panel title={t.inThisBrowser}>
      <form class="inset">
        <ChoiceField
          label={t.format}
          value={preferredFormat.get()}
          choices={preferredFormat.choices.map((choice) => [choice, t[choice]] as const)}
          onChange={preferredFormat.set}
        />
        <ChoiceField
          label={t.undoTime}
          value={undoSeconds.get()}
          choices={undoSeconds.choices.map(
            (choice) => [choice, choice === '0' ? t.noUndo : t.seconds(choice)] as const,
          )}
          onChange={undoSeconds.set}
        />
        {'registerProtocolHandler' in navigator && (
          <button type="button" onClick={() => navigator.registerProtocolHandler('mailto', '/#mail?mailto=%s')}>
            {t.handleMailto}
          </button>
        )}
      </form>
    </Panel>
  );
}
