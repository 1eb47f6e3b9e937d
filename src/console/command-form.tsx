/**
 * A command as a form, made from its description. What changes something is first asked what it would do (-WhatIf);
 * only then there is a button that does it. Whatever is typed afterwards takes that button away again.
 */
import { useState } from 'preact/hooks';
import { Field, givenOf } from './command-field.tsx';
import { commandLine, type Given } from './command-line.ts';
import { BusyButton, useLostFocus } from './focus.tsx';
import type { Typed } from './form-links.tsx';
import { ObjectsTable } from './objects.tsx';
import { type Answer, type Command, type Server, sentenceOf } from './server.ts';
import { shareIn } from './words.ts';

/** `known`: filled in already. */
export function CommandForm({ server, command, known }: { server: Server; command: Command; known: Typed }) {
  const { name, synopsis, description, changes, parameters } = command;
  const [typed, setTyped] = useState(known);
  /** In a shell a file is given by its name. */
  const [fileNames, setFileNames] = useState<Typed>({});
  /** What is typed while the answer is on its way was not asked about. */
  const [asked, setAsked] = useState<Typed>();
  const title = useLostFocus<HTMLHeadingElement>();
  const { answer, fault, isBusy, isNews, progress, ask, act, forget } = useAnswer(server, name);
  const given = givenOf(parameters.properties, typed);
  // It stands for the yes of somebody who was told what will happen: here that is the second button.
  const hasForce = Object.hasOwn(parameters.properties, 'Force');
  const fields = Object.entries(parameters.properties).filter(([parameter]) => parameter !== 'Force');
  const submit = (event: Event): void => {
    event.preventDefault();
    setAsked(typed);
    void ask(changes ? { ...given, WhatIf: true } : given);
  };
  return (
    <>
      <p>
        <a href="#commands">All commands</a>
      </p>
      <h2 tabIndex={-1} ref={title}>
        {name}
      </h2>
      <p>{synopsis}</p>
      <details>
        <summary>What it does</summary>
        <p>{description}</p>
      </details>
      <form onSubmit={submit}>
        {fields.map(([parameter, property]) => (
          <Field
            key={parameter}
            name={parameter}
            property={property}
            isRequired={parameters.required?.includes(parameter) ?? false}
            value={typed[parameter] ?? ''}
            onType={(value, fileName = '') => {
              setTyped((now) => ({ ...now, [parameter]: value }));
              setFileNames((now) => ({ ...now, [parameter]: fileName }));
              forget();
            }}
          />
        ))}
        <CommandLine line={commandLine(name, { ...given, ...givenOf(parameters.properties, fileNames) })} />
        <BusyButton type="submit" isBusy={isBusy}>
          {changes ? 'Show what it would do' : 'Run'}
        </BusyButton>
      </form>
      {fault !== '' && <Fault text={fault} />}
      {isBusy && <HowFar line={progress} />}
      {answer?.whatIf !== undefined && asked === typed && (
        <section class="confirm" aria-label="Confirmation">
          {isNews && <p role="alert">Something has changed since you looked. Nothing was done yet. It would now:</p>}
          <p role="status">{answer.whatIf}.</p>
          <BusyButton
            class="does"
            isBusy={isBusy}
            onClick={() => void (hasForce ? act(given, answer.whatIf) : ask(given))}
          >
            Do it
          </BusyButton>
        </section>
      )}
      {answer !== undefined && answer.whatIf === undefined && <Done command={command} answer={answer} />}
    </>
  );
}

function useAnswer(server: Server, name: string) {
  const [answer, setAnswer] = useState<Answer>();
  const [fault, setFault] = useState('');
  const [isBusy, setIsBusy] = useState(false);
  const [isNews, setIsNews] = useState(false);
  const [progress, setProgress] = useState('');
  const forget = (): void => {
    setAnswer(undefined);
    setFault('');
  };
  const ask = async (given: Given): Promise<Answer | undefined> => {
    let heard: Answer | undefined;
    setIsBusy(true);
    setIsNews(false);
    setProgress('');
    setFault('');
    try {
      heard = await server.run(name, given, setProgress);
    } catch (error) {
      setFault(sentenceOf(error));
    }
    setAnswer(heard);
    setIsBusy(false);
    return heard;
  };
  /** `told`: what it would do. Where somebody else has changed that, it is told again instead. */
  const act = async (given: Given, told: string | undefined): Promise<void> => {
    const now = await ask({ ...given, WhatIf: true });
    if (now?.whatIf === told) await ask({ ...given, Force: true });
    else setIsNews(true);
  };
  return { answer, fault, isBusy, isNews, progress, ask, act, forget };
}

/** Of a command that is at work, as it says it itself. */
function HowFar({ line }: { line: string }) {
  const share = shareIn(line);
  return (
    <>
      <p role="status">{line === '' ? 'One moment …' : line}</p>
      {share !== undefined && <progress max={1} value={share} aria-label="How far it is" />}
    </>
  );
}

function Fault({ text }: { text: string }) {
  const place = useLostFocus<HTMLParagraphElement>();
  return (
    <p role="alert" tabIndex={-1} ref={place}>
      {text}
    </p>
  );
}

function Done({ command, answer }: { command: Command; answer: Answer }) {
  const place = useLostFocus<HTMLElement>();
  return (
    <section aria-label="Answer" tabIndex={-1} ref={place}>
      {command.changes && <p role="status">Done.</p>}
      {(!command.changes || answer.rows.length > 0) && <ObjectsTable command={command} rows={answer.rows} />}
    </section>
  );
}

export function CommandLine({ line }: { line: string }) {
  const [isCopied, setIsCopied] = useState(false);
  // Only a page that came by TLS or from this machine may write there.
  const { clipboard } = navigator as { clipboard?: Clipboard };
  const copy = async (): Promise<void> => {
    await clipboard?.writeText(line);
    setIsCopied(true);
  };
  return (
    <p class="line">
      <code>
        {line.split(' ').flatMap((word, index) => [
          index > 0 && ' ',
          <span key={index} class="word">
            {word}
          </span>,
        ])}
      </code>
      {clipboard !== undefined && (
        <button type="button" onClick={() => void copy()}>
          {isCopied ? 'Copied' : 'Copy'}
        </button>
      )}
    </p>
  );
}
