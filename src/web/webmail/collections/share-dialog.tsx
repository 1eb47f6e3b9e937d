/** The dialog that adds, changes and ends the shares of a calendar or an address book. */

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Icon } from '../../parts/icon.tsx';
import { Fault } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/sharing.ts';
import { ChoiceField, TextField } from '../../self-service/forms.tsx';
import type { OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import { limits } from '../limits.ts';
import { Avatar, IconButton, moveFocus } from '../ui/controls.tsx';
import { useRequest } from '../ui/dialog-form.tsx';
import { openDialog } from '../ui/dialogs.tsx';
import { type Collection, labelOf, refOf } from './collections.ts';
import { useAddressListMatches } from './people.ts';
import { PublishSection } from './publish-section.tsx';

type Share = OutputOf<'shares'>[number];
type Level = Share['level'];

export function openShares(collection: Collection): void {
  void openDialog(t.shareTitle(labelOf(collection)), () => <Shares shown={collection} />);
}

function Shares({ shown }: { shown: Collection }) {
  const [collection, isCalendar] = [refOf(shown), shown.kind === 'calendar'];
  const levels = (Object.entries(t.levels) as [Level, string][]).filter(([key]) => isCalendar || key !== 'freeBusy');
  const [shares, setShares] = useState<readonly Share[]>();
  const [address, setAddress] = useState('');
  const [level, setLevel] = useState<Level>('read');
  const { isBusy, fault, run } = useRequest();
  const load = async () => setShares(await callAction('shares', { collection }));
  // In order, so that the last choice counts. After a refusal the list shows the old level again.
  const previous = useRef<Promise<unknown>>(Promise.resolve());
  const change = (work: () => Promise<unknown>): void => {
    const changed = previous.current.then(work, work);
    previous.current = changed.then(load, load);
    run(() => Promise.all([changed, previous.current]));
  };
  useLayoutEffect(() => run(load), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    change(() => callAction('share', { collection, grantee: address.trim(), level }).then(() => setAddress('')));
  };
  const setAccess = (share: Share, chosen: Level): void => {
    setShares(shares?.map((each) => (each === share ? { ...share, level: chosen } : each)));
    change(() => callAction('share', { collection, grantee: share.address, level: chosen }));
  };
  const end = ({ guid }: Share): void => change(() => callAction('end-share', { collection, granteeGuid: guid }));
  return (
    <>
      <form class="share-form" onSubmit={submit}>
        <GranteeField value={address} owner={shown.ownerAddress} onChange={setAddress} />
        <ChoiceField label={t.access} choices={levels} value={level} onChange={setLevel} />
        <BusyButton type="submit" isBusy={isBusy}>
          {t.share}
        </BusyButton>
      </form>
      <Fault text={fault} />
      {shares?.length === 0 && <p class="quiet">{t.notShared}</p>}
      <ul class="shares" aria-label={t.sharedWith} hidden={!shares?.length}>
        {shares?.map((share) => (
          <li key={share.guid}>
            <bdi>{share.address}</bdi>
            <select
              aria-label={t.accessOf(share.address)}
              value={share.level}
              onInput={(event) => setAccess(share, event.currentTarget.value as Level)}
            >
              {levels.map(([key, title]) => (
                <option key={key} value={key}>
                  {title}
                </option>
              ))}
            </select>
            <IconButton icon="close" label={t.endShare(share.address)} onClick={() => end(share)} />
          </li>
        ))}
      </ul>
      {isCalendar && shown.isOwn && <PublishSection shown={shown} />}
      {isCalendar && (
        <div class="letter-notice">
          <Icon name="lock" />
          <p>{t.staysPrivate}</p>
        </div>
      )}
    </>
  );
}

function GranteeField({ value, owner, onChange }: { value: string; owner: string; onChange: (text: string) => void }) {
  const element = useRef<HTMLFieldSetElement>(null);
  const found = useAddressListMatches(value.trim());
  const isComplete = value === '' || found.some(({ address }) => address === value);
  const offered = found.filter(({ type, address }) => (type === 'user' || type === 'group') && address !== owner);
  const choose = (address: string): void => {
    onChange(address);
    element.current?.querySelector('input')?.focus();
  };
  return (
    <fieldset class="grantee" ref={element} onKeyDown={moveFocus}>
      <TextField label={t.grantee} required isLiteral autoComplete="off" value={value} onChange={onChange} />
      <div class="suggestions" hidden={isComplete || offered.length === 0}>
        {offered.slice(0, limits.suggestedGrantees).map(({ name, address }) => (
          <button key={address} type="button" onClick={() => choose(address)}>
            <Avatar address={{ name, email: address }} />
            <span class="named">
              <bdi>{name}</bdi> {name !== address && <bdi class="quiet">{address}</bdi>}
            </span>
          </button>
        ))}
      </div>
    </fieldset>
  );
}
