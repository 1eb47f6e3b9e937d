/** The form that adds, changes and ends the shares of a mail folder, a calendar or an address book. */

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Fault } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/sharing.ts';
import { CheckField, ChoiceField, TextField } from '../../self-service/forms.tsx';
import { limits } from '../limits.ts';
import { Avatar, IconButton, moveFocus } from '../ui/controls.tsx';
import { useRequest } from '../ui/dialog-form.tsx';
import { useAddressListMatches } from './people.ts';

/** The address is null for everyone. */
interface Share<L> {
  readonly guid: string;
  readonly address: string | null;
  readonly level: L;
}

interface Props<L extends string> {
  readonly ownerAddress: string;
  readonly levels: readonly (readonly [L, string])[];
  readonly initialLevel: L;
  readonly load: () => Promise<readonly Share<L>[]>;
  /** `version`: the level that the list has shown for the grantee, or null for none. */
  readonly share: (change: { grantee: string | null; level: L; version: L | null }) => Promise<unknown>;
  readonly end: (granteeGuid: string) => Promise<unknown>;
}

export function ShareList<L extends string>(props: Props<L>) {
  const { levels } = props;
  const [shares, setShares] = useState<readonly Share<L>[]>();
  const [address, setAddress] = useState('');
  const [isEveryone, setIsEveryone] = useState(false);
  const [level, setLevel] = useState(props.initialLevel);
  const { isBusy, fault, run } = useRequest();
  const load = async () => setShares(await props.load());
  // In order, so that the last choice counts. After a refusal the list shows the stored level again.
  const previous = useRef<Promise<unknown>>(Promise.resolve());
  const change = (work: () => Promise<unknown>): void => {
    const changed = previous.current.then(work, work);
    previous.current = changed.then(load, load);
    run(() => Promise.all([changed, previous.current]));
  };
  useLayoutEffect(() => run(load), []);
  const submit = (event: Event): void => {
    event.preventDefault();
    const grantee = isEveryone ? null : address.trim();
    const version = shares?.find((each) => each.address?.toLowerCase() === grantee?.toLowerCase())?.level ?? null;
    change(async () => {
      await props.share({ grantee, level, version });
      setAddress('');
      setIsEveryone(false);
    });
  };
  const setAccess = (share: Share<L>, chosen: L): void => {
    setShares(shares?.map((each) => (each === share ? { ...share, level: chosen } : each)));
    change(() => props.share({ grantee: share.address, level: chosen, version: share.level }));
  };
  return (
    <>
      <form class="share-form" onSubmit={submit}>
        <GranteeField value={address} owner={props.ownerAddress} isDisabled={isEveryone} onChange={setAddress} />
        <CheckField label={t.everyone} value={isEveryone} onChange={setIsEveryone} />
        <ChoiceField label={t.access} choices={levels} value={level} onChange={setLevel} />
        <BusyButton type="submit" isBusy={isBusy}>
          {t.share}
        </BusyButton>
      </form>
      <Fault text={fault} />
      {shares?.length === 0 && <p class="quiet">{t.notShared}</p>}
      <ul class="shares" aria-label={t.sharedWith} hidden={!shares?.length}>
        {shares?.map((share) => (
          <ShareRow
            key={share.guid}
            share={share}
            levels={levels}
            onChoose={(chosen) => setAccess(share, chosen)}
            onEnd={() => change(() => props.end(share.guid))}
          />
        ))}
      </ul>
    </>
  );
}

interface RowProps<L extends string> extends Pick<Props<L>, 'levels'> {
  readonly share: Share<L>;
  readonly onChoose: (level: L) => void;
  readonly onEnd: () => void;
}

/** An administrator or a mail client can set a level that the form does not offer. */
function ShareRow<L extends string>({ share: { address, level }, levels, onChoose, onEnd }: RowProps<L>) {
  const name = address ?? t.everyone;
  return (
    <li>
      <bdi>{name}</bdi>
      <select aria-label={t.accessOf(name)} value={level} onInput={(event) => onChoose(event.currentTarget.value as L)}>
        {levels.map(([key, title]) => (
          <option key={key} value={key}>
            {title}
          </option>
        ))}
        {!levels.some(([key]) => key === level) && <option value={level}>{t.otherLevel(level)}</option>}
      </select>
      <IconButton icon="close" label={t.endShare(name)} onClick={onEnd} />
    </li>
  );
}

interface FieldProps {
  readonly value: string;
  readonly owner: string;
  readonly isDisabled: boolean;
  readonly onChange: (text: string) => void;
}

function GranteeField({ value, owner, isDisabled, onChange }: FieldProps) {
  const element = useRef<HTMLFieldSetElement>(null);
  const found = useAddressListMatches(value.trim());
  const isComplete = value === '' || found.some(({ address }) => address === value);
  const offered = found.filter(({ type, address }) => (type === 'user' || type === 'group') && address !== owner);
  const choose = (address: string): void => {
    onChange(address);
    element.current?.querySelector('input')?.focus();
  };
  return (
    <fieldset class="grantee" disabled={isDisabled} ref={element} onKeyDown={moveFocus}>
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
