/** The forms of the second factor that the login and the settings share. */
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { CopyButton } from '../../parts/copy.tsx';
import { useLostFocus } from '../../parts/focus.tsx';
import { t } from '../../parts/texts/sign-in.ts';
import { Form, TextField } from '../forms.tsx';
import type { OutputOf } from '../server.ts';
import { useChange } from '../state.ts';

export type Offer = OutputOf<'offer-second-factor'>;

interface CodeProps {
  readonly onCode: (code: string) => Promise<void>;
  readonly onCancel: () => void;
  readonly children?: ComponentChildren;
}

export function CodeForm(props: CodeProps & { button: string; help?: string }) {
  const { button, help = t.codeHelp, onCode, onCancel, children } = props;
  const [code, setCode] = useState('');
  return (
    <div tabIndex={-1} ref={useLostFocus<HTMLDivElement>()}>
      <Form change={useChange()} button={button} onSubmit={() => onCode(code).then(() => '')} onCancel={onCancel}>
        {children}
        <TextField
          label={t.code}
          help={help}
          autoComplete="one-time-code"
          maxLength={64}
          isLiteral
          required
          value={code}
          onChange={setCode}
        />
      </Form>
    </div>
  );
}

export function EnrolmentForm({ offer: { secret, uri, qrCode }, children, ...form }: CodeProps & { offer: Offer }) {
  return (
    <CodeForm button={t.turnOn} help={t.firstCodeHelp} {...form}>
      <div class="stack">
        <p>{t.scan}</p>
        <svg class="qr-code" role="img" aria-label={t.qrCode} viewBox={`0 0 ${qrCode.size} ${qrCode.size}`}>
          <path d={qrCode.path} shape-rendering="crispEdges" />
        </svg>
        <p class="secret">
          <code>{secret.replace(/.{4}(?=.)/g, '$& ')}</code>
        </p>
        <a href={uri}>{t.openApp}</a>
      </div>
      {children}
    </CodeForm>
  );
}

export function RecoveryCodes({ codes, onDone }: { codes: readonly string[]; onDone: () => void }) {
  return (
    <div class="inset stack" tabIndex={-1} ref={useLostFocus<HTMLDivElement>()}>
      <p>{t.keepCodes}</p>
      <ul class="recovery-codes">
        {codes.map((code) => (
          <li key={code}>
            <code>{code}</code>
          </li>
        ))}
      </ul>
      <CopyButton text={codes.join('\n')} />
      <p>{t.needAppPasswords}</p>
      <button type="button" class="primary" onClick={onDone}>
        {t.codesSaved}
      </button>
    </div>
  );
}
