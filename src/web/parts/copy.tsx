/** Text to copy: DNS records, and the shell command behind every list and form. */
import { useState } from 'preact/hooks';
import { Icon } from './icon.tsx';
import { t } from './texts/parts.ts';

const SHOWN_CHARACTERS = 300;

/** A command line with a pasted list would fill its dialog. Other long ones, such as a join command, stay whole. */
export function shortened(line: string): string {
  return line.length > SHOWN_CHARACTERS && line.includes('\n') ? `${line.slice(0, SHOWN_CHARACTERS)}…` : line;
}

/** With `what` it is an icon, and `what` tells a screen reader which of many it is. */
export function CopyButton({ text, what, label = t.copy }: { text: string; what?: string; label?: string }) {
  const [copied, setCopied] = useState<string>();
  // Browsers offer the clipboard only over HTTPS and on localhost.
  const { clipboard } = navigator as { clipboard?: Clipboard };
  if (clipboard === undefined) return null;
  const copy = async (): Promise<void> => {
    await clipboard.writeText(text);
    setCopied(text);
  };
  const shown = copied === text ? t.copied : label;
  if (what !== undefined) {
    return (
      <button
        type="button"
        class="small bare"
        title={shown}
        aria-label={`${shown} ${what}`}
        onClick={() => void copy()}
      >
        <Icon name={copied === text ? 'check' : 'copy'} />
      </button>
    );
  }
  return (
    <button type="button" class="small" onClick={() => void copy()}>
      {shown}
    </button>
  );
}

export function Copyable({ text, what }: { text: string; what: string }) {
  return (
    <span class="copyable">
      <code>{text}</code>
      <CopyButton text={text} what={what} />
    </span>
  );
}

export function CommandLine({ line }: { line: string }) {
  return (
    <p class="line">
      <code>
        {shortened(line)
          .split(' ')
          .flatMap((word, index) => [
            index > 0 && ' ',
            <span key={index} class="word">
              {word}
            </span>,
          ])}
      </code>
      <CopyButton text={line} />
    </p>
  );
}
