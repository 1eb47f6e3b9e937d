/** The banners that remind the user of automatic replies and a forwarding while they are on. */
import { useState } from 'preact/hooks';
import { BusyButton } from '../../parts/focus.tsx';
import { Icon, type IconName } from '../../parts/icon.tsx';
import { formatDateTime } from '../../parts/texts/catalogue.ts';
import { t } from '../../parts/texts/list.ts';
import { t as mail } from '../../parts/texts/mail.ts';
import { t as settings } from '../../parts/texts/settings.ts';
import type { OutputOf } from '../../self-service/server.ts';
import { callAction } from '../client/actions.ts';
import { useObserved, Value } from '../client/observable.ts';
import { showError } from '../ui/toasts.tsx';
import { useNow } from '../ui/use-now.ts';
import { useRefresh } from '../ui/use-refresh.ts';
import { isReplying } from './decisions.ts';

/** It outlasts the view, so that the list does not jump each time that the user returns to it. */
const known = new Value<{ rules: OutputOf<'rules'>['rules']; forwardedTo: string | null } | undefined>(undefined);

async function load(): Promise<void> {
  const options = { mayBeSlow: true };
  const { rules } = await callAction('rules', {}, options);
  known.set({ rules, forwardedTo: (await callAction('mailbox', {}, options)).forwardedTo });
}

export function Banners() {
  useRefresh('HoldfastSettings', load);
  const nowMs = useNow();
  const { rules, forwardedTo } = useObserved(known).value ?? {};
  if (rules === undefined) return null;
  const { forwarding } = rules;
  const replies = isReplying(rules.absence, nowMs);
  if (!replies && !forwarding.isOn && !forwardedTo) return null;
  const { untilMs } = rules.absence;
  // The settings are read again, because another device may have changed the texts or the addresses.
  const stopReplies = async () => {
    const { domains: _, ...absence } = (await callAction('rules', {})).rules.absence;
    await callAction('set-absence', { ...absence, isOn: false });
  };
  const stopForwarding = async () =>
    callAction('set-forwarding', { ...(await callAction('rules', {})).rules.forwarding, isOn: false });
  return (
    <section class="banners" aria-label={t.banners}>
      {replies && (
        <Banner
          icon="send"
          href="#replies"
          stop={stopReplies}
          text={untilMs === null ? t.repliesOn : t.repliesOnUntil(formatDateTime(untilMs))}
        />
      )}
      {forwarding.isOn && (
        <Banner icon="forward" href="#forwarding" stop={stopForwarding} text={t.forwarded(forwarding.to.join(', '))} />
      )}
      {forwardedTo && <Banner icon="forward" href="#forwarding" text={settings.administratorForwards(forwardedTo)} />}
    </section>
  );
}

function Banner({
  icon,
  text,
  href,
  stop,
}: {
  icon: IconName;
  text: string;
  href: string;
  stop?: () => Promise<unknown>;
}) {
  const [isBusy, setIsBusy] = useState(false);
  const onClick = (): void => {
    setIsBusy(true);
    void stop?.()
      .then(load)
      .catch(showError)
      .finally(() => setIsBusy(false));
  };
  return (
    <div>
      <Icon name={icon} />
      <p>
        {text} <a href={href}>{mail.settings}</a>
      </p>
      {stop && (
        <BusyButton class="small" isBusy={isBusy} onClick={onClick}>
          {t.turnOff}
        </BusyButton>
      )}
    </div>
  );
}
