/** The banners that remind the user of automatic replies, a forwarding and suspended access. */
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

interface Known {
  readonly rules: OutputOf<'rules'>['rules'];
  readonly forwardedTo: string | null;
  readonly suspended: OutputOf<'suspended'>;
}

/** It outlasts the view, so that the list does not jump each time that the user returns to it. */
const known = new Value<Known | undefined>(undefined);

async function load(): Promise<void> {
  const options = { mayBeSlow: true };
  const { rules } = await callAction('rules', {}, options);
  const { forwardedTo } = await callAction('mailbox', {}, options);
  known.set({ rules, forwardedTo, suspended: await callAction('suspended', {}, options) });
}

export function Banners() {
  useRefresh('HoldfastSettings', load);
  const nowMs = useNow();
  const { rules, forwardedTo, suspended = [] } = useObserved(known).value ?? {};
  if (rules === undefined) return null;
  const isInEffect = (to: string) =>
    !suspended.some(({ kind, name }) => kind === 'Redirect' && name === to.toLowerCase());
  const targets = rules.forwarding.isOn ? rules.forwarding.to.filter(isInEffect) : [];
  const replies = isReplying(rules.absence, nowMs);
  if (!replies && !forwardedTo && targets.length + suspended.length === 0) return null;
  const { untilMs } = rules.absence;
  // The settings are read again, because another device may have changed the texts or the addresses.
  const stopReplies = async () => {
    const { rules: now, version } = await callAction('rules', {});
    const { domains: _, ...absence } = now.absence;
    await callAction('set-absence', { ...absence, isOn: false, version });
  };
  const stopForwarding = async () => {
    const { rules: now, version } = await callAction('rules', {});
    await callAction('set-forwarding', { ...now.forwarding, isOn: false, version });
  };
  return (
    <section class="banners" aria-label={t.banners}>
      {suspended.length > 0 && <Banner icon="shield" href="#overview" text={t.accessSuspended} />}
      {replies && (
        <Banner
          icon="send"
          href="#replies"
          stop={stopReplies}
          text={untilMs === null ? t.repliesOn : t.repliesOnUntil(formatDateTime(untilMs))}
        />
      )}
      {targets.length > 0 && (
        <Banner icon="forward" href="#forwarding" stop={stopForwarding} text={t.forwarded(targets.join(', '))} />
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
