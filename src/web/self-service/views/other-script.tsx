/** A Sieve script that this page did not write. It is shown as text, and never changed here. */
import { Panel } from '../../parts/layout.tsx';
import { t } from '../../parts/texts/rules.ts';
import type { OutputOf } from '../server.ts';

type Other = OutputOf<'rules'>['other'];

export function OtherScriptNote({ other }: { other: Other }) {
  if (other === null) return null;
  return (
    <p class="notice weak">
      {t.otherScriptNote} <a href="#rules">{t.showScript}</a>
    </p>
  );
}

export function OtherScript({ other }: { other: Other }) {
  if (other === null) return null;
  return (
    <Panel title={t.otherScript}>
      <p class="inset">{t.otherScriptHelp(other.name)}</p>
      <pre>{other.text}</pre>
    </Panel>
  );
}
